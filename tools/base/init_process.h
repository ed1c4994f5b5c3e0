#ifndef TOOLS_BASE_INIT_PROCESS_H_
#define TOOLS_BASE_INIT_PROCESS_H_

namespace cachalot::tools {

// Process 1 of a container inherits every orphan, and the kernel does not apply
// the default action of a signal to it (pid_namespaces(7)). So process 1 forks,
// and this function returns only in the child. The parent forwards signals,
// reaps orphans, and exits as the child does. In any other process it does
// nothing. It must be called before a thread is started.
void ForkIfInit();

}  // namespace cachalot::tools

#endif  // TOOLS_BASE_INIT_PROCESS_H_
