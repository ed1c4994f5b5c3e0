package cachalot.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class AddressTest {
  private volatile Callable<List<InetAddress>> nameServer;

  @Test
  void addressesTakeTurnsAndOutlastTheNameServer() throws Exception {
    InetAddress one = InetAddress.getByName("127.0.0.1");
    InetAddress two = InetAddress.getByName("127.0.0.2");
    Resolver resolver = new Resolver(() -> nameServer.call());
    Callable<List<InetAddress>> failing = () -> {
      throw new UnknownHostException("no such name");
    };
    nameServer = failing;
    assertThrows(IOException.class, resolver::next);
    nameServer = () -> List.of(one, two);
    assertEquals(List.of(one, two), resolver.next());
    nameServer = failing;
    assertEquals(List.of(two, one), resolver.next());
    nameServer = new CompletableFuture<List<InetAddress>>()::get;
    assertEquals(List.of(one, two), resolver.next());
  }

  @Test
  void addressesTakeTurnsAlthoughTheNameServerRotatesThem() throws Exception {
    InetAddress one = InetAddress.getByName("127.0.0.1");
    InetAddress two = InetAddress.getByName("127.0.0.2");
    Resolver resolver = new Resolver(() -> nameServer.call());
    nameServer = () -> List.of(one, two);
    assertEquals(List.of(one, two), resolver.next());
    nameServer = () -> List.of(two, one);
    assertEquals(List.of(two, one), resolver.next());
  }

  @Test
  void theDefaultSocketsAreThoseOfTheUserAndThenRoots() {
    assertEquals("[/run/cachalot/7946.sock]", LocalEndpoint.defaultPaths(0, "/root").toString());
    assertEquals(
        "[/run/user/7/cachalot/7946.sock, /home/u/.cachalot/7946.sock, /run/cachalot/7946.sock]",
        LocalEndpoint.defaultPaths(7, "/home/u").toString());
  }
}
