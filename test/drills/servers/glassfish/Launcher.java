import java.io.File;
import org.glassfish.embeddable.GlassFishProperties;
import org.glassfish.embeddable.GlassFishRuntime;

/** Deploys the WAR that its argument names. */
public class Launcher {
  public static void main(String[] args) throws Exception {
    var properties = new GlassFishProperties();
    properties.setPort("http-listener", Integer.parseInt(System.getenv("PORT")));
    properties.setProperty(
        "embedded-glassfish-config.server.network-config.network-listeners.network-listener.http-listener.address",
        "127.0.0.1");
    var server = GlassFishRuntime.bootstrap().newGlassFish(properties);
    server.start();
    if (server.getDeployer().deploy(new File(args[0]), "--contextroot=/") == null) System.exit(1);
    Thread.currentThread().join();
  }
}
