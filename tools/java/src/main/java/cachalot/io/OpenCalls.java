package cachalot.io;

import cachalot.core.Reply;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The calls that await an answer. They are kept outside the core, to be answered if it fails. */
final class OpenCalls {
  /** Why the latest connection has failed, or null if one was opened since. */
  volatile Throwable connectionFailure;

  private final Set<Call> open = ConcurrentHashMap.newKeySet();

  final class Call implements Consumer<Reply> {
    private final Consumer<Reply> done;
    private boolean isAnswered;
    /** Whether its request has started, and a leadership in danger ends the wait for it. */
    boolean endsInDanger;

    private Call(Consumer<Reply> done) {
      this.done = done;
    }

    boolean isAnswered() {
      return isAnswered;
    }

    /** The call stays open if this throws. */
    @Override
    public void accept(Reply reply) {
      if (!isAnswered) {
        boolean lacksCause = reply.status() == 0 && reply.cause() == null
            && (reply.is("unavailable") || reply.is("configuration"));
        done.accept(lacksCause ? reply.causedBy(connectionFailure) : reply);
        isAnswered = true;
      }
      open.remove(this);
    }
  }

  /** Any thread may add a call, but only the loop answers it. */
  Call add(Consumer<Reply> done) {
    Call call = new Call(done);
    open.add(call);
    return call;
  }

  List<Call> snapshot() {
    return List.copyOf(open);
  }
}
