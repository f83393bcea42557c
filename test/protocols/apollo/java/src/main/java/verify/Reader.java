package verify;

import com.ctrip.framework.apollo.Config;
import com.ctrip.framework.apollo.ConfigFile;
import com.ctrip.framework.apollo.ConfigService;
import com.ctrip.framework.apollo.core.enums.ConfigFileFormat;
import com.google.gson.Gson;
import java.util.Map;
import java.util.TreeMap;

/** Prints what it reads from Apollo as one line of JSON, at the start and after each change. */
public class Reader {
  private static final Map<String, Config> configs = new TreeMap<>();
  private static final Map<String, ConfigFile> files = new TreeMap<>();

  public static void main(String[] args) throws InterruptedException {
    for (String name : new String[] {"application", "T.db", "app.yml"}) configs.put(name, ConfigService.getConfig(name));
    for (ConfigFileFormat format : new ConfigFileFormat[] {ConfigFileFormat.JSON, ConfigFileFormat.XML, ConfigFileFormat.TXT})
      files.put(format.getValue(), ConfigService.getConfigFile("file", format));
    configs.values().forEach(config -> config.addChangeListener(event -> print()));
    print();
    Thread.currentThread().join();
  }

  private static synchronized void print() {
    Map<String, String> values = new TreeMap<>();
    configs.forEach((name, config) -> config.getPropertyNames().forEach(key -> values.put(name + " " + key, config.getProperty(key, null))));
    files.forEach((format, file) -> values.put(format, file.getContent()));
    System.out.println("values " + System.getProperty("name") + " " + new Gson().toJson(values));
  }
}
