package example;

import io.quorate.client.*;
import jakarta.servlet.DispatcherType;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.component.LifeCycle;

public class Embedded {
  public static void main(String[] args) throws Exception {
    var me = Instance.fromEnv("demo/greeter");
    var client = Client.builder().instance(me).build();
    var message = client.watch(me.service() + ".json", Routes::parse, null);
    // The guide's code
  }
}
