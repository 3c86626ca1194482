using System.Reflection;

namespace GoQueue.Client.Groups;

/// <summary>What a member says that it runs, for those who look at its group.</summary>
internal static class ClientSoftware
{
    private const string Name = "goqueue-dotnet";

    private static readonly string Library = $"{Name}/{typeof(ClientSoftware).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "unknown"}";

    /// <summary>This library with its version, and behind it what the application calls itself.</summary>
    public static string Of(GoQueueClientOptions client) => client.ClientId == Name ? Library : $"{Library} {client.ClientId}";
}
