#!/bin/bash
# Writes the output of each program to ../output. The last line of a file is the exit code.
# Needs Go, rustc, and Debian's g++, default-jdk, python3, erlang-base, elixir,
# libgoogle-glog-dev, libspdlog-dev, liblog4j2-java and liblogback-java. The arguments are the languages.
set -u
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$here"/* "$work" && cd "$work" || exit
ulimit -c 0

# record LANGUAGE "CASES" COMMAND...
record() {
  for how in $2; do
    "${@:3}" "$how" >out 2>&1
    echo "$?" >>out
    sed "s|$work/||g; s|${work##*/}|classes|" out >"$here/../output/$1-$how.txt"
  done 2>/dev/null
}

for language; do
  case $language in
  c)
    gcc -w -fstack-protector-all -pthread -o store crash.c
    record c "assert thread-assert double-free stack-smashing segv exit" ./store ;;
  cpp)
    g++ -rdynamic -DSPDLOG_COMPILED_LIB -o store crash.cc -lglog -lspdlog -lfmt -pthread
    record cpp "throw thread-throw throw-int unjoined glog-check glog-fatal glog-throw glog-segv
      spdlog-critical spdlog-error harmless" ./store ;;
  rust)
    rustc -o store crash.rs
    record rust "panic thread allocation exit harmless" env RUST_BACKTRACE=0 ./store
    record rust assert env RUST_BACKTRACE=1 ./store ;;
  java)
    jars=$(printf '/usr/share/java/%s.jar:' log4j-{api,core} logback-{classic,core} slf4j-api).
    javac -proc:none -cp "$jars" Crash.java
    record java "main thread segv banner harmless-jul harmless-log4j harmless-logback
      log4j-fatal" java -cp "$jars" Crash ;;
  python)
    record python "main thread thread-chained thread-assert task process segv harmless" \
      /usr/bin/python3 crash.py ;;
  erlang)
    erlc crash.erl
    record erlang "server server-one-line call machine machine-one-line spawn proc-lib boot
      harmless harmless-lost-node harmless-lost-node-one-line lost-node-match lost-node-nested" erl +S 1 +sbwt none -noshell -s crash main ;;
  elixir)
    record elixir "server stop call task spawn harmless harmless-lost-node lost-node-match
      lost-node-raise" elixir --erl "+S 1 +sbwt none" crash.exs ;;
  go)
    mkdir go && mv crash.go go
    (cd go && go mod init store && go get go.uber.org/zap@v1.27.1 github.com/sirupsen/logrus@v1.9.4 &&
      go build -trimpath -o ../store)
    record go "panic goroutine unlock recovered zap-fatal zap-console-fatal logrus-fatal harmless" \
      ./store ;;
  esac
done
