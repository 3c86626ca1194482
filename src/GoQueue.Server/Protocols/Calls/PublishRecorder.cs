using GoQueue.Broker.Producers;
using GoQueue.Core;

namespace GoQueue.Server.Protocols.Calls;

/// <summary>
/// Records the publishes of REST and gRPC. The listeners count a call that fails as a whole, wherever it fails. The handlers record
/// successes and partial failures.
/// </summary>
/// <param name="metrics">Returns null until the broker has opened.</param>
internal sealed class PublishRecorder(Func<PublishMetrics?> metrics, TimeProvider time)
{
    public const string Rest = "rest";
    public const string Grpc = "grpc";

    private const string TopicValue = "topic";

    public long Now => time.GetTimestamp();

    /// <summary>Names the topic of a call whose route does not.</summary>
    public static void SetTopic(HttpContext http, string? topic) => http.Request.RouteValues[TopicValue] = topic;

    /// <summary>Counts a failed call if it is a publish. The name of a topic is ambiguous without the caller's tenant.</summary>
    public static void Failed(HttpContext http, ErrorCode code)
    {
        if (http.GetEndpoint()?.Metadata.GetMetadata<PublishesAttribute>() is not null)
        {
            string? topic = code == ErrorCode.Unauthenticated ? null : http.Request.RouteValues[TopicValue] as string;
            http.RequestServices.GetRequiredService<PublishRecorder>().Rejected(topic, code);
        }
    }

    /// <param name="started">The value of <see cref="Now"/> after any wait for a quota.</param>
    public void Record(string protocol, string? topic, long started, ErrorCode code = ErrorCode.None)
    {
        if (code == ErrorCode.None)
        {
            metrics()?.Succeeded(protocol, topic!, time.GetElapsedTime(started));
        }
        else
        {
            Rejected(topic, code);
        }
    }

    private void Rejected(string? topic, ErrorCode code) => metrics()?.Rejected(topic, code);
}

/// <summary>Marks a call that publishes messages.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class PublishesAttribute : Attribute;
