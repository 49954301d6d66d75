// The argument selects how this program fails.
fn apply(index: usize) -> u8 {
    vec![1, 2, 3][index]
}

fn main() {
    eprintln!("listening on port 7000");
    match std::env::args().nth(1).unwrap().as_str() {
        "panic" => panic!("term went back from {} to {}", 5, 4),
        "assert" => assert_eq!(apply(0), 2, "logs differ"),
        "thread" => drop(std::thread::spawn(|| apply(7)).join()),
        "allocation" => drop(std::hint::black_box(Vec::<u8>::with_capacity(1 << 60))),
        "exit" => {
            eprintln!("Error: snapshot 7 is truncated\n\nStack backtrace:");
            eprint!("{}", std::backtrace::Backtrace::force_capture());
            std::process::exit(1)
        }
        _ => eprintln!("WARN the handler would have panicked without a leader; this is not fatal"),
    }
}
