/**
 * The client contract as a state machine, without I/O, a clock or a thread. Numbers in comments
 * are its rules. Internal: applications use the package {@code cachalot}.
 */
package cachalot.core;
