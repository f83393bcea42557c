package verify;

import com.netflix.appinfo.ApplicationInfoManager;
import com.netflix.appinfo.InstanceInfo.InstanceStatus;
import com.netflix.appinfo.MyDataCenterInstanceConfig;
import com.netflix.appinfo.providers.EurekaConfigBasedInstanceInfoProvider;
import com.netflix.discovery.CacheRefreshedEvent;
import com.netflix.discovery.DefaultEurekaClientConfig;
import com.netflix.discovery.DiscoveryClient;
import com.netflix.discovery.shared.transport.jersey3.Jersey3TransportClientFactories;
import java.util.stream.Collectors;

/** Netflix's client, configured by system properties. Prints the known instances after each poll. */
public class NetflixClient {
  public static void main(String[] args) throws InterruptedException {
    var config = new MyDataCenterInstanceConfig() {
      @Override
      public String getHostName(boolean refresh) {
        return "127.0.0.1";
      }

      @Override
      public String getIpAddress() {
        return "127.0.0.1";
      }
    };
    var manager = new ApplicationInfoManager(config, new EurekaConfigBasedInstanceInfoProvider(config).get());
    var client = new DiscoveryClient(manager, new DefaultEurekaClientConfig(), Jersey3TransportClientFactories.getInstance());
    client.registerEventListener(event -> {
      if (event instanceof CacheRefreshedEvent) System.out.println("knows " + known(client));
    });
    Runtime.getRuntime().addShutdownHook(new Thread(client::shutdown));
    manager.setInstanceStatus(InstanceStatus.UP);
    Thread.currentThread().join();
  }

  private static String known(DiscoveryClient client) {
    return client.getApplications().getRegisteredApplications().stream()
        .flatMap(app -> app.getInstancesAsIsFromEureka().stream())
        .map(each -> each.getAppName() + "/" + each.getId() + " " + each.getStatus())
        .sorted()
        .collect(Collectors.joining(","));
  }
}
