package cachalot.memory;

import cachalot.json.Fields;
import java.util.List;
import java.util.concurrent.Future;

/** An acquire: a waiter while it has no token, and then a holder. */
final class Grant {
  final Request request;
  final List<Claim> claims;
  String secret;
  String token;
  Fields mustRelease;
  Long leaseEnd;
  /** The end of the wait, or of the lease. */
  Future<?> timer;

  Grant(Request request) {
    this.request = request;
    claims = Claim.of(request.body());
    secret = request.body().text("secret");
  }

  String owner() {
    return request.body().text("owner");
  }

  Claim on(String key) {
    return claims.stream().filter(claim -> claim.key().equals(key)).findFirst().orElseThrow();
  }
}
