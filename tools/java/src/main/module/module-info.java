// This file is apart from the other sources, so that the benchmark and the tests can compile them
// together with classes that are in no module.

/** Distributed locks with fencing tokens, through Cachalot agents. */
module cachalot {
  requires jdk.net;

  exports cachalot;
}
