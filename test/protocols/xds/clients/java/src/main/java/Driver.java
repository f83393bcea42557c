import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.concurrent.TimeUnit;

/** An unmodified grpc-java client. driver.ts describes its input and output. */
public class Driver {
  private static final MethodDescriptor.Marshaller<String> TEXT =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(String value) {
          return new ByteArrayInputStream(value.getBytes(UTF_8));
        }

        @Override
        public String parse(InputStream stream) {
          try {
            return new String(stream.readAllBytes(), UTF_8);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };
  private static final MethodDescriptor<String, String> SAY =
      MethodDescriptor.newBuilder(TEXT, TEXT)
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("test.Echo/Say")
          .build();
  private static final Metadata.Key<String> USER = Metadata.Key.of("x-user", Metadata.ASCII_STRING_MARSHALLER);

  public static void main(String[] args) throws IOException {
    var channels = new HashMap<String, Channel>();
    var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line; (line = lines.readLine()) != null; ) {
      String[] words = line.split(" ");
      Channel channel =
          channels.computeIfAbsent(
              words[1], target -> Grpc.newChannelBuilder(target, InsecureChannelCredentials.create()).build());
      call(channel, words[0], Long.parseLong(words[2]), words[3]);
    }
    System.exit(0);
  }

  private static void call(Channel channel, String id, long timeoutMs, String user) {
    var call = channel.newCall(SAY, CallOptions.DEFAULT.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS));
    var headers = new Metadata();
    headers.put(USER, user);
    call.start(
        new ClientCall.Listener<>() {
          private String response;

          @Override
          public void onMessage(String message) {
            response = message;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            String text = status.isOk() ? response : status.toString().replace('\n', ' ');
            System.out.println(id + " " + status.getCode().value() + " " + text);
          }
        },
        headers);
    call.request(1);
    call.sendMessage("");
    call.halfClose();
  }
}
