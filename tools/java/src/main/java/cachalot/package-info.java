/**
 * Distributed locks with fencing tokens, through Cachalot agents. Begin with
 * {@link cachalot.Client}. The subpackages are internal.
 */
package cachalot;
