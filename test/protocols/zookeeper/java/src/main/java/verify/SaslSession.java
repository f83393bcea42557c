package verify;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * Logs in with the JAAS Client section, and prints each state. After each login it uses a node that only it can
 * access. Arguments: the connect string, the node, and the number of logins to wait for.
 */
public class SaslSession {
  public static void main(String[] args) throws Exception {
    BlockingQueue<WatchedEvent> events = new LinkedBlockingQueue<>();
    ZooKeeper zk = new ZooKeeper(args[0], 40_000, events::add);
    for (int logins = 0; logins < Integer.parseInt(args[2]); ) {
      KeeperState state = events.take().getState();
      System.out.println("state " + state);
      if (state == KeeperState.AuthFailed || state == KeeperState.Expired) System.exit(0);
      if (state != KeeperState.SaslAuthenticated) continue;
      if (logins++ == 0) zk.create(args[1], new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
      System.out.println("version " + zk.setData(args[1], new byte[0], -1).getVersion());
      System.out.println("acl " + zk.getACL(args[1], null).stream().map(e -> e.getId().getScheme()).toList());
      System.out.println("whoami " + zk.whoAmI().stream().map(info -> info.getAuthScheme()).sorted().toList());
      System.out.println("server " + zk.toString().replaceAll(".*remoteserver:\\S*/(\\S+).*", "$1"));
    }
    zk.close();
  }
}
