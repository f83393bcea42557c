package verify;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.PathChildrenCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

/** Two clients use Curator's recipes. Arguments: the leader, which is killed after "ready", a follower, and the other follower. */
public class Recipes {
  public static void main(String[] args) {
    try {
      run(args[0], args[1], args[2]);
      System.exit(0);
    } catch (Throwable error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void run(String leader, String follower, String other) throws Exception {
    var holder = connectAt(leader, other);
    var rival = connect(follower);
    long session = holder.getZookeeperClient().getZooKeeper().getSessionId();
    var disturbances = new AtomicInteger();
    rival.getConnectionStateListenable().addListener((client, state) -> {
      if (!state.isConnected()) disturbances.incrementAndGet();
    });

    var mutex = new InterProcessMutex(holder, "/app/mutex");
    var rivalMutex = new InterProcessMutex(rival, "/app/mutex");
    mutex.acquire();
    var latch = new LeaderLatch(holder, "/app/latch");
    var rivalLatch = new LeaderLatch(rival, "/app/latch");
    latch.start();
    until("the first leads", latch::hasLeadership);
    rivalLatch.start();
    var children = new PathChildrenCache(holder, "/app/cached", true);
    children.start(PathChildrenCache.StartMode.BUILD_INITIAL_CACHE);
    var tree = CuratorCache.build(holder, "/app");
    tree.start();
    discovery(holder).registerService(ServiceInstance.<Void>builder().name("db").address("127.0.0.1").port(1).build());
    var instances = discovery(rival).serviceCacheBuilder().name("db").build();
    instances.start();
    until("the instance is found", () -> instances.getInstances().size() == 1);

    System.out.println("ready");
    until("the leader is killed", () -> rival.checkExists().forPath("/killed") != null);
    check("the mutex stays for longer than a session's timeout", !rivalMutex.acquire(15, TimeUnit.SECONDS));
    check("the latch stays", latch.hasLeadership() && !rivalLatch.hasLeadership());
    check("the session stays", holder.getZookeeperClient().getZooKeeper().getSessionId() == session);
    check("a follower's client notices nothing", disturbances.get() == 0 && instances.getInstances().size() == 1);

    rival.create().forPath("/app/cached/a", new byte[1]);
    until("both caches have the node", () -> children.getCurrentData().size() == 1 && tree.get("/app/cached/a").isPresent());
    rival.setData().forPath("/app/cached/a", new byte[2]);
    until("the path cache has its data", () -> children.getCurrentData("/app/cached/a").getData().length == 2);
    rival.delete().forPath("/app/cached/a");
    until("both caches have lost it", () -> children.getCurrentData().isEmpty() && tree.get("/app/cached/a").isEmpty());

    mutex.release();
    check("the mutex passes on", rivalMutex.acquire(30, TimeUnit.SECONDS));
    holder.close();
    until("the latch passes on", rivalLatch::hasLeadership);
    until("the instance is gone", () -> instances.getInstances().isEmpty());
  }

  static CuratorFramework connect(String hosts) throws Exception {
    var client = CuratorFrameworkFactory.newClient(hosts, 12_000, 12_000, new RetryForever(200));
    client.start();
    client.blockUntilConnected();
    return client;
  }

  /** The client picks one of the two at random. */
  static CuratorFramework connectAt(String wanted, String other) throws Exception {
    for (;;) {
      var client = connect(wanted + "," + other);
      if (client.getZookeeperClient().getZooKeeper().toString().contains(wanted)) return client;
      client.close();
    }
  }

  static ServiceDiscovery<Void> discovery(CuratorFramework client) throws Exception {
    var discovery = ServiceDiscoveryBuilder.builder(Void.class).client(client).basePath("/services").build();
    discovery.start();
    return discovery;
  }

  static void until(String what, Callable<Boolean> holds) throws Exception {
    for (int left = 1_200; left > 0 && !holds.call(); left--) Thread.sleep(50);
    check(what, holds.call());
  }

  static void check(String what, boolean holds) {
    if (!holds) throw new AssertionError(what);
    System.out.println("ok: " + what);
  }
}
