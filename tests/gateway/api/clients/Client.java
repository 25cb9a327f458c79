// Calls each URL in the ways that Java offers, and prints one line for each answer.
//   java Client.java TOKEN URL...
import java.io.ByteArrayInputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.UUID;

public class Client {
  static final byte[] BODY = "{\"voyage\":\"V\",\"class\":\"C\"}".getBytes();
  static final HttpClient CLIENT = HttpClient.newHttpClient();  // it asks for an upgrade to HTTP/2

  static int putWithHttpClient(String url, String id, String token, boolean expects) throws Exception {
    var body = HttpRequest.BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(BODY));
    var request = HttpRequest.newBuilder(URI.create(url + "/v1/bookings/" + id)).header("Authorization", "Bearer " + token);
    return CLIENT.send(request.expectContinue(expects).PUT(body).build(), BodyHandlers.discarding()).statusCode();
  }

  static int putWithUrlConnection(String url, String token) throws Exception {
    var connection = (HttpURLConnection) URI.create(url + "/v1/bookings/" + UUID.randomUUID()).toURL().openConnection();
    connection.setRequestMethod("PUT");
    connection.setRequestProperty("Authorization", "Bearer " + token);
    connection.setDoOutput(true);
    connection.setChunkedStreamingMode(16);
    try (var body = connection.getOutputStream()) {
      body.write(BODY);
    }
    return connection.getResponseCode();
  }

  public static void main(String[] words) throws Exception {
    for (int i = 1; i < words.length; ++i) {
      String url = words[i], id = UUID.randomUUID().toString();
      System.out.println(url + " HttpURLConnection " + putWithUrlConnection(url, words[0]));
      System.out.println(url + " HttpClient with Expect " + putWithHttpClient(url, id + "-1", words[0], true));
      var feed = HttpRequest.newBuilder(URI.create(url + "/v1/changes"))
          .header("Authorization", "Bearer " + words[0]).header("Accept", "text/event-stream").build();
      try (var lines = CLIENT.send(feed, BodyHandlers.ofLines()).body()) {
        System.out.println(url + " HttpClient " + putWithHttpClient(url, id + "-2", words[0], false));
        System.out.println(url + " feed " + lines.anyMatch(line -> line.startsWith("data: ") && line.contains(id + "-2")));
      }
    }
    System.exit(0);
  }
}
