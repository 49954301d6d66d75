# The argument selects how this program fails.
defmodule Log do
  use GenServer
  def init(state), do: {:ok, state}
  def handle_cast({:truncate, index}, state), do: {:noreply, Map.fetch!(state, index)}
  def handle_cast(:stop, state), do: {:stop, :no_snapshot, state}
  def handle_cast(:lost, state), do: {:stop, :noconnection, state}
  def handle_call(f, _, _), do: f.()
  def apply_entry(n), do: 1 / n
end

require Logger
IO.puts("listening on port 7000")
{:ok, log} = GenServer.start(Log, %{})

case hd(System.argv()) do
  "server" -> GenServer.cast(log, {:truncate, 3})
  "stop" -> GenServer.cast(log, :stop)
  "call" -> Task.start(fn -> GenServer.call(:nobody, :get) end)
  "task" -> Task.start(fn -> Log.apply_entry(0) end)
  "spawn" -> spawn(fn -> Log.apply_entry(0) end)
  "lost-node-match" -> Task.start(fn -> :ok = :rpc.call(:gone@localhost, Log, :get, []) end)
  "lost-node-raise" -> Task.start(fn -> GenServer.call(log, fn -> raise "noconnection" end) end)
  "harmless-lost-node" ->
    remote = fn -> :erpc.call(:gone@localhost, Log, :get, []) end
    for f <- [remote, fn -> GenServer.call(log, remote) end, fn -> exit({:erpc, :noconnection}) end,
              fn -> :erpc.call(node(), remote, 1000) end] do
      Task.start(f)
      Process.sleep(300)
    end
    spawn(remote)
  "harmless" ->
    GenServer.cast(log, :lost)
    Task.start(fn -> GenServer.call({:log, :gone@localhost}, :get) end)

    try do
      Log.apply_entry(0)
    rescue
      e -> Logger.error("handled: " <> Exception.format(:error, e, __STACKTRACE__))
    end
end

Process.sleep(3000)
