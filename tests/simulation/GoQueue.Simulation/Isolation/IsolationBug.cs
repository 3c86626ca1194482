namespace GoQueue.Simulation.Isolation;

/// <summary>Bugs that are planted around a correct broker, to show that the liveness checks can fail.</summary>
internal enum IsolationBug
{
    None,

    /// <summary>Nodes do not report their missing links, so a partly cut-off node keeps its partitions (A1).</summary>
    HideLinks,

    /// <summary>The controller keeps handing over its role (A1).</summary>
    RotateController,

    /// <summary>One unavailable partition fails a list (A2).</summary>
    FailPartialList,

    /// <summary>A list does not name the partitions that it lacks (A3).</summary>
    OmitUnavailable,

    /// <summary>Requests wait a minute for the leader of an offline partition (A3).</summary>
    WaitForOutages,

    /// <summary>Health omits what the nodes report (A4).</summary>
    HideNodeProblems,
}
