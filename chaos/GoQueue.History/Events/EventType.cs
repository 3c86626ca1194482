using System.Text.Json.Serialization;

namespace GoQueue.History.Events;

/// <summary>What one line says about an operation.</summary>
public enum EventType : byte
{
    /// <summary>The request is about to be sent and may take effect from now on.</summary>
    [JsonStringEnumMemberName("invoke")]
    Invoke,

    /// <summary>The request succeeded. Without a preceding invocation, the event is an observation.</summary>
    [JsonStringEnumMemberName("ok")]
    Ok,

    /// <summary>It certainly did not happen, and never will.</summary>
    [JsonStringEnumMemberName("fail")]
    Fail,

    /// <summary>Everything else: it may have happened, may happen later, or never. Its process number is retired.</summary>
    [JsonStringEnumMemberName("info")]
    Info,
}
