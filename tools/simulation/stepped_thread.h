#ifndef TOOLS_SIMULATION_STEPPED_THREAD_H_
#define TOOLS_SIMULATION_STEPPED_THREAD_H_

#include <functional>
#include <memory>
#include <thread>

namespace cachalot {

// A thread that runs only while its owner waits in Resume(). So at most one of
// the two runs at a time, and each sees what the other has written.
class SteppedThread {
 public:
  // `body` begins at the first Resume(). It must not throw.
  explicit SteppedThread(std::function<void()> body);
  // A thread that has not ended stays parked for ever, with its stack.
  ~SteppedThread();
  SteppedThread(const SteppedThread&) = delete;
  SteppedThread& operator=(const SteppedThread&) = delete;

  // For the owner. Returns when the thread has parked or ended.
  // REQUIRES: can_run().
  void Resume();
  bool has_ended() const;
  bool can_run() const;

  // For the thread itself. Returns at the next Resume().
  void Park();
  // For the thread itself. From now on std::terminate() parks it for ever. An
  // exception that is to unwind it may be thrown within a destructor.
  void SurviveTerminate();

 private:
  struct Baton;

  static void OnTerminate();

  static thread_local Baton* survivor_;
  const std::shared_ptr<Baton> baton_;
  std::thread thread_;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_STEPPED_THREAD_H_
