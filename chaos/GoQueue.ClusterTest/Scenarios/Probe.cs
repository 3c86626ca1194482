using System.Globalization;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Scenarios;

/// <summary>Sends single REST publishes to observe their response codes.</summary>
internal static class Probe
{
    /// <summary>Creates a separate topic, so that probe messages do not mix with the load.</summary>
    public static Task<TopicView> TopicAsync(Stage stage, Cluster cluster, string name, int minInSync) =>
        cluster.CreateTopicAsync(name, 1, 3, minInSync, stage.Cancelled);

    /// <summary>Publishes with acks=all and returns the response, waiting up to the timeout.</summary>
    public static Task<NodeRestResponse> PublishAsync(Stage stage, Cluster cluster, Node node, string topic, double patienceSeconds) =>
        cluster.Rest.SendAsync(
            node,
            HttpMethod.Post,
            $"/v1/topics/{topic}/publish?acks=all",
            new { value = "probe", partition = 0 },
            TimeSpan.FromSeconds(patienceSeconds),
            stage.Cancelled
        );

    /// <summary>Publishes repeatedly for a while and returns the count of each response code. <c>OK</c> means acknowledged.</summary>
    public static async Task<SortedDictionary<string, int>> CodesAsync(
        Stage stage,
        Cluster cluster,
        Node node,
        string topic,
        double seconds
    )
    {
        SortedDictionary<string, int> codes = new(StringComparer.Ordinal);
        long until = Environment.TickCount64 + (long)(seconds * 1000);
        while (Environment.TickCount64 < until)
        {
            NodeRestResponse response = await PublishAsync(stage, cluster, node, topic, 45);
            string code = response.IsOk ? "OK" : response.Code;
            codes[code] = codes.GetValueOrDefault(code) + 1;
            await stage.PauseAsync(0.05); // paces the requests, because rejections return immediately
        }

        return codes;
    }

    public static string Sum(SortedDictionary<string, int> codes) =>
        string.Join(", ", codes.Select(code => string.Create(CultureInfo.InvariantCulture, $"{code.Value} {code.Key}")));
}
