namespace GoQueue.Chaos.Clients;

/// <summary>
/// The line protocol between a client process and the harness. The client sends a history event or requests a process number, and blocks
/// until the harness replies. The harness assigns indexes and times, so an invocation is recorded before its request is sent and an outcome
/// after its response. No merging of histories is needed.
/// </summary>
internal static class ClientLines
{
    /// <summary>From the client: requests an unused process number.</summary>
    public const string NewProcess = "n";

    /// <summary>To the client: the event is in the history.</summary>
    public const string Written = ".";

    /// <summary>To the client: start no new operations and exit when the current ones complete. This is not a reply.</summary>
    public const string Stop = "stop";

    /// <summary>The argument that names the run, so that what a killed run leaves behind can be found.</summary>
    public const string RunArgument = "--run";
}
