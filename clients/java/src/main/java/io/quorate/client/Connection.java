package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.Members.Target;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * An HTTP/1.1 connection. Java 17's HttpClient cannot be closed, and connects only to the first address of a name. This
 * follows no redirects and uses no proxy, so the token goes only to members.
 */
final class Connection {
  private static final int MAX_BODY_BYTES = 64 << 20;
  private static final int MAX_LINE_BYTES = 16 << 10;
  private static final int MAX_HEADERS = 100;

  /** The names of the headers are in lower case. */
  record Response(int status, String body, Map<String, String> headers) {
    String cluster() {
      return headers.getOrDefault("quorate-cluster", "");
    }

    /** Returns true if a member, or a proxy in front of it, does not accept plain text. */
    boolean demandsTls() {
      return "CONNECTION_REJECTED".equals(headers.get("x-quorate-reason"))
          || headers.getOrDefault("location", "").matches("(?i)https:.*")
          || status == 400 && body.contains("HTTPS");
    }

    String summary() {
      return "HTTP %d: %.200s".formatted(status, body.replaceAll("\\p{Cntrl}", " "));
    }
  }

  final Target target;
  private final Socket raw = new Socket(Proxy.NO_PROXY);
  private Socket socket = raw;
  private InputStream input;
  private Deadline deadline;

  Connection(Target target) {
    this.target = target;
  }

  void open(SSLSocketFactory tls, Deadline connectEnd, Deadline handshakeEnd) throws IOException {
    if (target.address() == null) {
      throw new UnknownHostException(target.uri().getHost());
    }
    deadline = connectEnd;
    raw.setTcpNoDelay(true);
    raw.connect(new InetSocketAddress(target.address(), target.port()), timeoutMs());
    deadline = handshakeEnd;
    if (target.isSecure()) {
      var secure = (SSLSocket) tls.createSocket(raw, target.uri().getHost(), target.port(), true);
      var parameters = secure.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      secure.setSSLParameters(parameters);
      secure.setSoTimeout(timeoutMs());
      secure.startHandshake();
      socket = secure;
    }
    input = new BufferedInputStream(socket.getInputStream()) {
      @Override
      public synchronized int read(byte[] buffer, int offset, int length) throws IOException {
        socket.setSoTimeout(timeoutMs());
        return super.read(buffer, offset, length);
      }
    };
  }

  boolean isOpen() {
    return !raw.isClosed();
  }

  /** Makes the request in progress fail. Any thread may call this, because it bypasses the locks of TLS. */
  void close() {
    try {
      raw.close();
    } catch (IOException e) {
      // The socket is unusable either way.
    }
  }

  Response exchange(String method, String path, String token, String json, Deadline end) throws IOException {
    deadline = end;
    String head = method + " " + path + " HTTP/1.1\r\nHost: " + target.uri().getRawAuthority()
        + (token == null ? "" : "\r\nAuthorization: Bearer " + token)
        + "\r\nContent-Type: application/json\r\nContent-Length: " + json.getBytes(UTF_8).length + "\r\n\r\n";
    socket.getOutputStream().write((head + json).getBytes(UTF_8));
    String statusLine = readLine();
    if (!statusLine.matches("HTTP/1\\.[01] [2-5]\\d\\d.*")) {
      throw new IOException("the response is not HTTP");
    }
    var headers = readHeaders();
    int status = Integer.parseInt(statusLine.substring(9, 12));
    String body = readBody(headers).toString(UTF_8);
    if (statusLine.startsWith("HTTP/1.0") || headers.getOrDefault("connection", "").matches("(?i).*close.*")) {
      close();
    }
    return new Response(status, body, headers);
  }

  /**
   * Sends an anonymous request, and fails if the response demands TLS. Members respond with 404, and neither audit it nor
   * count it as an anonymous client.
   */
  void probe(Deadline end) throws IOException {
    Response response = exchange("GET", "/api/v1/", null, "", end);
    if (target.isExposed() && response.demandsTls()) {
      throw new IOException("the endpoint requires https://: " + response.summary());
    }
  }

  private Map<String, String> readHeaders() throws IOException {
    var headers = new HashMap<String, String>();
    for (int count = 0; count < MAX_HEADERS; count++) {
      String[] pair = readLine().split(":", 2);
      if (pair.length < 2) {
        return headers;
      }
      headers.put(pair[0].toLowerCase(Locale.ROOT), pair[1].strip());
    }
    throw new IOException("the response has too many headers");
  }

  private ByteArrayOutputStream readBody(Map<String, String> headers) throws IOException {
    var body = new ByteArrayOutputStream();
    if (headers.containsKey("transfer-encoding")) {
      for (int size = readChunkSize(); size > 0; size = readChunkSize()) {
        readExactly(size, body);
        readLine();
      }
      readHeaders();
    } else if (headers.containsKey("content-length")) {
      readExactly(Integer.parseInt(headers.get("content-length")), body);
    } else {
      body.writeBytes(input.readNBytes(MAX_BODY_BYTES));
      close();
    }
    return body;
  }

  private int readChunkSize() throws IOException {
    return Integer.parseInt(readLine().split(";", 2)[0].strip(), 16);
  }

  private void readExactly(int size, ByteArrayOutputStream body) throws IOException {
    if (size > MAX_BODY_BYTES - body.size()) {
      throw new IOException("the response is too large");
    }
    byte[] bytes = input.readNBytes(size);
    if (bytes.length < size) {
      throw new IOException("the response is incomplete");
    }
    body.writeBytes(bytes);
  }

  private String readLine() throws IOException {
    var line = new StringBuilder();
    for (var next = new byte[1]; line.length() < MAX_LINE_BYTES; line.append((char) (next[0] & 0xff))) {
      if (input.read(next, 0, 1) < 0) {
        throw new EOFException("the connection was closed");
      }
      if (next[0] == '\n') {
        return line.toString().strip();
      }
    }
    throw new IOException("a line of the response is too long");
  }

  private int timeoutMs() throws SocketTimeoutException {
    long ms = deadline.remainingMs();
    if (ms == 0) {
      throw new SocketTimeoutException("timed out");
    }
    return (int) ms;
  }
}
