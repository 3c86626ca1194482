using System.Text.RegularExpressions;

namespace GoQueue.Simulation.Isolation;

/// <summary>Compares the requests of the cases with the interfaces of the broker, so that a new call without a case fails a test.</summary>
internal sealed partial class CallCoverage
{
    /// <summary>Members of <see cref="NodeApi"/> that never ask another node, or that no client can call.</summary>
    private static readonly string[] Local = ["Partitions", "LocalReplicas", "Metadata"];

    /// <summary>Calls that the cases omit, with the reason.</summary>
    private static readonly Dictionary<string, string> Omitted = new()
    {
        ["Routes.OperateAsync"] = "carries the requests of the other interfaces",
        ["Cluster.FinalizeUpgradeAsync"] = "needs every node",
        ["Cluster.RemoveAsync"] = "changes the voters, and therefore the core",
    };

    private readonly HashSet<string> asked = [];

    /// <summary>The asynchronous calls that no case has made.</summary>
    public IEnumerable<string> Missing =>
        from port in typeof(NodeApi).GetProperties()
        where port.PropertyType.IsInterface && !Local.Contains(port.Name)
        from method in port.PropertyType.GetInterfaces().Append(port.PropertyType).SelectMany(static type => type.GetMethods())
        where method.Name.EndsWith("Async", StringComparison.Ordinal)
        let name = $"{port.Name}.{method.Name}"
        where
            !Omitted.ContainsKey(name) && !asked.Any(text => Call().Matches(text).Any(call => $"{call.Groups[1]}.{call.Groups[2]}" == name))
        select name;

    /// <param name="request">The source text of a request.</param>
    public void Add(string request) => asked.Add(request);

    [GeneratedRegex(@"api\s*\.(\w+)\s*\.(\w+)\(")]
    private static partial Regex Call();
}
