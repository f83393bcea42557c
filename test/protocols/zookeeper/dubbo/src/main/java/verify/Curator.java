package verify;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceCache;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.UriSpec;

/** Registers an instance with a payload class of its own, and prints its service's cached instances when they change. */
public final class Curator {
  public static final class Details {
    public String description = "a payload";
  }

  public static void main(String[] args) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.newClient(System.getProperty("servers"), new RetryForever(200));
    client.start();
    ServiceInstance<Details> self =
        ServiceInstance.<Details>builder()
            .name("web")
            .id("own")
            .address("10.0.0.7")
            .port(80)
            .payload(new Details())
            .uriSpec(new UriSpec("{scheme}://{address}:{port}"))
            .build();
    ServiceDiscovery<Details> discovery =
        ServiceDiscoveryBuilder.builder(Details.class).client(client).basePath("/curator").thisInstance(self).build();
    discovery.start();
    ServiceCache<Details> cache = discovery.serviceCacheBuilder().name("web").build();
    cache.start();
    for (String last = ""; ; Thread.sleep(50)) {
      String uris = cache.getInstances().stream().map(ServiceInstance::buildUriSpec).sorted().toList().toString();
      if (!uris.equals(last)) System.out.println("> cached " + uris);
      last = uris;
    }
  }
}
