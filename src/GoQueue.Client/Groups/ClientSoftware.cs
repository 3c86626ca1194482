using System.Reflection;

namespace GoQueue.Client.Groups;

/// <summary>The client name and version that a member reports for display in group descriptions.</summary>
internal static class ClientSoftware
{
    private const string Name = "goqueue-dotnet";

    private static readonly string Library =
        $"{Name}/{typeof(ClientSoftware).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "unknown"}";

    /// <summary>Returns the library name and version, followed by any custom client ID.</summary>
    public static string Of(GoQueueClientOptions client) => client.ClientId == Name ? Library : $"{Library} {client.ClientId}";
}
