using System.Reflection;

namespace GoQueue.Server.Runtime;

/// <summary>Identifies this build.</summary>
internal static class Product
{
    public static string Version { get; } =
        typeof(Product).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";
}
