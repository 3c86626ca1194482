namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>One entry of the access matrix: a valid request, and the callers for which it succeeds.</summary>
/// <param name="Name">The REST route, gRPC method or Kafka API.</param>
/// <param name="Build">Builds the request. Its argument returns a value of the <see cref="Scene"/>, such as "topic".</param>
internal sealed record Call(string Name, Roles Allowed, Func<Func<string, string>, Request> Build)
{
    /// <summary>Values of the scene that must exist although the request does not name them, such as the items of a list.</summary>
    public string[] Given { get; init; } = [];

    /// <summary>The call can succeed for another tenant, because it only creates or returns resources of the caller's own tenant.</summary>
    public bool IsScoped { get; init; }

    /// <summary>The call is about the cluster, so only the default tenant may make it.</summary>
    public bool IsOnCluster { get; init; }

    /// <summary>The call changes nothing, so all callers share one scene.</summary>
    public bool IsRead { get; init; }

    /// <summary>The error with which a denied resource is reported as missing.</summary>
    public string? HiddenAs { get; init; }

    /// <summary>The error that an allowed caller gets, for a call that cannot succeed, such as draining the only node.</summary>
    public string? FailsWith { get; init; }

    /// <summary>The values of the scene that the request contains.</summary>
    public List<string> Named()
    {
        List<string> names = [];
        Build(name =>
        {
            names.Add(name);
            return new string('0', 32); // parses as a number and as an id
        });
        return names;
    }

    public Call Scoped(params string[] given) => this with { IsScoped = true, Given = given };

    public Call With(params string[] given) => this with { Given = given };

    public Call Read() => this with { IsRead = true };

    public Call Hides(string error) => this with { HiddenAs = error };

    public Call Fails(string error) => this with { FailsWith = error };

    public static IEnumerable<Call> OnCluster(params Call[] calls) => calls.Select(static call => call with { IsOnCluster = true });
}
