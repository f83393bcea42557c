package example.quorate;

import com.google.gson.Gson;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Tracks a service's usable instances. The last list survives an outage. */
public final class ServiceWatch extends Worker {
  private static final Gson GSON = new Gson();

  private record Listing(List<Instance> instances) {}

  private final Client client;
  private final String path;
  private String etag;
  private volatile List<Instance> instances = List.of();

  public static ServiceWatch start(Client client, String namespace, String service) {
    var watch = new ServiceWatch(client, "/api/v1/services/" + namespace + "/" + service);
    watch.start();
    return watch;
  }

  private ServiceWatch(Client client, String path) {
    super("service watch");
    this.client = client;
    this.path = path;
  }

  public List<Instance> instances() {
    return instances;
  }

  @Override
  void step() throws IOException, InterruptedException {
    var response = client.poll(path, Map.of("usable", "true"), etag);
    if (response.status() != 304) {
      instances = List.copyOf(GSON.fromJson(response.body(), Listing.class).instances());
      etag = response.etag();
    }
  }
}
