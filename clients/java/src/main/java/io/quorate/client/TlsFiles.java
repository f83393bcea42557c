package io.quorate.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * The CA certificates to trust and the client's certificate, each of which is optional. The files are reread for each
 * connection, so that they can be renewed.
 */
final class TlsFiles {
  private static final char[] NO_PASSWORD = {};

  private final Path ca;
  private final Path cert;
  private final Path key;
  private TrustManager[] trust;
  private KeyManager[] keys;
  /** The content of the files that {@code keys} came from. */
  private String pair = "";
  private SSLSocketFactory factory;

  TlsFiles(Map<String, String> settings) throws IOException {
    ca = pathOf(settings.get("QUORATE_CACERT"));
    cert = pathOf(settings.get("QUORATE_CERT"));
    key = pathOf(settings.get("QUORATE_KEY"));
    if ((cert == null) != (key == null)) {
      throw new IllegalArgumentException("set both QUORATE_CERT and QUORATE_KEY, or neither");
    }
    if (ca != null) {
      readCa();
    }
    if (cert != null) {
      readPair();
    }
    factory = createFactory();
  }

  /** Returns the factory for a new connection. The last certificates stay if a file is a pipe, or is unusable. */
  synchronized SSLSocketFactory reread() {
    try {
      if (ca != null && Files.isRegularFile(ca)) {
        readCa();
        factory = createFactory();
      }
    } catch (IOException e) {
      // The file may be incomplete in the middle of a rotation.
    }
    try {
      if (cert != null && Files.isRegularFile(cert) && Files.isRegularFile(key) && readPair()) {
        factory = createFactory();
      }
    } catch (IOException e) {
      // The key may not match the certificate yet.
    }
    return factory;
  }

  private SSLSocketFactory createFactory() throws IOException {
    if (trust == null && keys == null) {
      return (SSLSocketFactory) SSLSocketFactory.getDefault();
    }
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(keys, trust, null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot set up TLS", e);
    }
  }

  private void readCa() throws IOException {
    try {
      var store = emptyStore();
      for (var certificate : certificatesIn(Files.readString(ca, ISO_8859_1), ca)) {
        store.setCertificateEntry("ca-" + store.size(), certificate);
      }
      var managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      managers.init(store);
      trust = managers.getTrustManagers();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the certificates in " + ca, e);
    }
  }

  /** Returns true if the files have changed. A key store encrypts its keys, which is too slow for every connection. */
  private boolean readPair() throws IOException {
    String certText = Files.readString(cert, ISO_8859_1);
    String keyText = Files.readString(key, ISO_8859_1);
    if (pair.equals(certText + keyText) && keys != null) {
      return false;
    }
    try {
      Certificate[] chain = certificatesIn(certText, cert);
      var store = emptyStore();
      store.setKeyEntry("client", PemKey.parse(keyText, chain[0].getPublicKey()), NO_PASSWORD, chain);
      var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      managers.init(store, NO_PASSWORD);
      keys = managers.getKeyManagers();
      pair = certText + keyText;
      return true;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use " + cert + " with " + key + ": " + e.getMessage(), e);
    }
  }

  private static Certificate[] certificatesIn(String text, Path file) throws GeneralSecurityException, IOException {
    // A certificate and its key may share a file.
    String certificates = PemKey.BLOCK.matcher(text).replaceAll("");
    var input = new ByteArrayInputStream(certificates.getBytes(ISO_8859_1));
    var found = CertificateFactory.getInstance("X.509").generateCertificates(input);
    if (found.isEmpty()) {
      throw new IOException("no certificate in " + file);
    }
    return found.toArray(Certificate[]::new);
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    return store;
  }

  private static Path pathOf(String name) {
    return name == null ? null : Path.of(name);
  }
}
