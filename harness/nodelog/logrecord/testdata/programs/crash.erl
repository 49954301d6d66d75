%% The argument selects how this program fails.
-module(crash).
-export([main/1, init/1, handle_cast/2, handle_call/3, callback_mode/0, leader/3, start/0]).

init(supervisor) -> {ok, {#{}, [#{id => log, start => {crash, start, []}}]}};
init(server) -> {ok, #{term => 3}};
init(machine) -> {ok, leader, #{}}.
start() -> gen_server:start_link({local, log}, crash, server, []).
handle_cast({truncate, Index}, State) -> true = Index > 7, {noreply, State};
handle_cast(stop, State) -> {stop, {shutdown, removed}, State};
handle_cast(F, _) -> F().
handle_call(get, _, State) -> {reply, maps:get(vote, State), State}.
callback_mode() -> state_functions.
leader(cast, {append, Term}, Data) when Term > 5 -> {keep_state, Data}.
apply_entry(N) -> 1 / N.

main([How]) -> io:format("listening on port 7000~n"), run(How), timer:sleep(3000), halt().

run(server) -> supervisor:start_link(crash, supervisor), gen_server:cast(log, {truncate, 3});
run('server-one-line') -> one_line(), run(server);
run(call) -> supervisor:start_link(crash, supervisor), catch gen_server:call(log, get);
run(machine) -> {ok, P} = gen_statem:start(crash, machine, []), gen_statem:cast(P, {append, 4});
run('machine-one-line') -> one_line(), run(machine);
run(spawn) -> spawn(fun() -> apply_entry(length(get())) end);
run('proc-lib') -> proc_lib:spawn(fun() -> apply_entry(length(get_keys(none))) end);
run(boot) -> error(no_cookie);
run('lost-node-match') -> in_server(fun() -> ok = rpc:call(gone@localhost, log, get, []) end);
run('lost-node-nested') -> in_server(fun() -> exit({error, {no_snapshot, lists:seq(1, 60), noconnection}}) end);
run('harmless-lost-node-one-line') -> one_line(), run('harmless-lost-node');
run('harmless-lost-node') ->
    Remote = fun() -> erpc:call(gone@localhost, log, get, []) end,
    in_server(Remote),
    in_server(fun() -> gen_server:call({log, gone@localhost}, get) end),
    in_server(fun() -> erpc:call(node(), Remote, 1000) end),
    in_server(fun() -> exit(rpc:call(gone@localhost, log, get, [])) end),
    spawn(Remote),
    proc_lib:spawn(Remote);
run(harmless) ->
    logger:set_primary_config(level, info),
    supervisor:start_link(crash, supervisor),
    proc_lib:spawn(fun() -> exit(shutdown) end),
    try apply_entry(length(get())) catch C:R:S -> logger:warning("handled ~p", [{C, R, S}]) end,
    logger:error("cannot send a snapshot"),
    logger:notice("terminating the connection; no crash").

one_line() -> logger:update_handler_config(default, formatter, {logger_formatter, #{}}).
in_server(F) -> {ok, P} = gen_server:start(crash, server, []), gen_server:cast(P, F), timer:sleep(300).
