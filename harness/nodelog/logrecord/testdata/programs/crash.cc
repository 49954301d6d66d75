// The argument selects how this program fails.
#include <glog/logging.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <stdexcept>
#include <thread>
#include <vector>

namespace store {
void Truncate(int index) { CHECK_GE(index, 7) << "truncating committed entries"; }
void Apply(volatile int *entry) { *entry = 1; }
}  // namespace store

int main(int, char **argv) {
  std::string how = argv[1];
  FLAGS_logtostderr = true;
  google::InitGoogleLogging(argv[0]);
  if (how.rfind("glog", 0) == 0) google::InstallFailureSignalHandler();
  auto log = spdlog::stderr_logger_mt("raft");
  log->info("listening on port {}", 7000);
  if (how == "throw" || how == "glog-throw") throw std::runtime_error("snapshot 12 has no header");
  if (how == "thread-throw") std::thread([] { std::vector<int>(3).at(5); }).join();
  if (how == "throw-int") throw 7;
  if (how == "unjoined") std::thread([] {});
  if (how == "glog-check") store::Truncate(3);
  if (how == "glog-fatal") LOG(FATAL) << "two leaders in term " << 4;
  if (how == "glog-segv") store::Apply(nullptr);
  if (how == "spdlog-critical") { log->critical("entry {} has a bad checksum", 31); abort(); }
  if (how == "spdlog-error") { log->error("the vote of term {} is lost", 4); abort(); }
  if (how == "harmless") {
    LOG(WARNING) << "a FATAL error would stop this node";
    LOG(ERROR) << "cannot send a snapshot";
    log->warn("assertion checks are off; a failed check is not fatal");
    log->error("cannot compact");
  }
}
