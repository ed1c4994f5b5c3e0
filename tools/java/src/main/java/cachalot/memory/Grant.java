package cachalot.memory;

import cachalot.json.Fields;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

/** An acquire: a waiter while it has no token, and then a holder. */
final class Grant {
  final List<Claim> claims;
  final List<String> keys;
  final List<String> holding;
  /** The keys whose queues it has bypassed. */
  final List<String> bypassed = new ArrayList<>();
  /** The latest copy of the acquire. */
  Request request;
  String secret;
  String token;
  Fields mustRelease;
  long leaseEnd = System.nanoTime();
  long lastWrite;
  /** The end of the wait, or of the lease. */
  private Future<?> timer;

  Grant(Request request) {
    this.request = request;
    claims = Claim.of(request.body());
    keys = claims.stream().map(Claim::key).toList();
    holding = request.body().texts("holding");
    secret = request.body().text("secret");
  }

  String owner() {
    return request.body().text("owner");
  }

  Claim on(String key) {
    return claims.get(keys.indexOf(key));
  }

  boolean holds(Grant other) {
    return holding.contains(other.token);
  }

  /** A repeated change of the secret finds the new one. */
  boolean hasSecretOf(Fields body) {
    return secret.equals(body.text("secret")) || secret.equals(body.text("new_secret"));
  }

  /** Returns milliseconds. */
  long leaseLeft() {
    return (leaseEnd - System.nanoTime()) / 1_000_000;
  }

  void setTimer(Future<?> next) {
    if (timer != null) {
      timer.cancel(false);
    }
    timer = next;
  }

  Fields describe() {
    return Fields.of("token", token).with("owner", owner());
  }
}
