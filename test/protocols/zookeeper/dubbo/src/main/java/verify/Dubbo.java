package verify;

import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** Provides a greeter, and keeps calling that of another application. It uses only application-level discovery. */
public final class Dubbo {
  public static void main(String[] args) throws InterruptedException {
    String name = System.getProperty("name");
    ApplicationConfig application = new ApplicationConfig(name);
    application.setQosEnable(false);
    application.setRegisterMode("instance");
    RegistryConfig registry = new RegistryConfig(System.getProperty("registry"));
    registry.setUseAsConfigCenter(false);
    registry.setUseAsMetadataCenter(false);

    ServiceConfig<Greeter> service = new ServiceConfig<>();
    service.setInterface(Greeter.class);
    service.setRef(caller -> name + " greets " + caller);
    ReferenceConfig<Greeter> reference = new ReferenceConfig<>();
    reference.setInterface(Greeter.class);
    reference.setProvidedBy(System.getProperty("peer"));
    reference.setScope("remote");
    reference.setCheck(false);
    DubboBootstrap.getInstance()
        .application(application)
        .registry(registry)
        .protocol(new ProtocolConfig("dubbo", Integer.getInteger("port")))
        .service(service)
        .reference(reference)
        .start();

    for (String last = ""; ; Thread.sleep(200)) {
      String result;
      try {
        result = reference.get().greet(name);
      } catch (RuntimeException error) {
        result = "nobody greets " + name;
      }
      if (!result.equals(last)) System.out.println("> " + result);
      last = result;
    }
  }
}
