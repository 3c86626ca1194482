using System.Text.RegularExpressions;
using GoQueue.Architecture.Tests.Reading;

namespace GoQueue.Architecture.Tests.Rules;

/// <summary>Finds system-specific code, which belongs in one project.</summary>
internal static class PlatformLayer
{
    public const string Name = "GoQueue.Platform";

    /// <summary>The client package does not contain the platform layer, so these types check the system themselves.</summary>
    public static readonly string[] ClientTypes =
    [
        "GoQueue.Certificates.FileModes",
        "GoQueue.Certificates.KeyPair",
        "GoQueue.Client.Transport.Http2.TlsOptions",
    ];

    /// <summary>The only types of rings 0-2 that call the layer. Any other caller could bypass the simulator.</summary>
    public static readonly string[] SimulatedCallers =
    [
        "GoQueue.Broker.Delayed.Recurring.TimeZones",
        "GoQueue.Storage.Directories.DirectReader",
        "GoQueue.Storage.Directories.DirectWriter",
        "GoQueue.Storage.Directories.OpenFiles",
        "GoQueue.Storage.Directories.PhysicalLogDirectory",
        "GoQueue.Storage.Directories.PhysicalLogFile",
        "GoQueue.Storage.Pending.KeyFilter",
    ];

    public static IEnumerable<string> Violations(CompiledAssembly assembly) =>
        assembly
            .Uses.Where(static use => IsSystemSpecific(use) || (IsSystemCheck(use) && !ClientTypes.Contains(use.InType)))
            .Select(static use => use.ToString())
            .Concat(assembly.NativeImports.Select(static import => $"{import.InType} calls native code ({import.Name})"));

    public static IEnumerable<string> KernelPaths(string file, string text) =>
        Regex.Matches(text, "\"/(?:proc|sys|dev)[/\"]").Select(match => $"{file} names the kernel path {match.Value}");

    public static bool IsSystemCheck(MemberUse use) => use is { Type: "System.OperatingSystem" } or { Member: "IsOSPlatform" };

    private static bool IsSystemSpecific(MemberUse use) =>
        use
            is { Type: "System.Runtime.InteropServices.NativeLibrary" }
                or { Member: "get_HResult" or "get_NativeErrorCode" or "GetLastPInvokeError" or "GetLastWin32Error" }
                or { Member: "GetRawSocketOption" or "SetRawSocketOption" }
                or { Member: "FindSystemTimeZoneById" or "TryFindSystemTimeZoneById" or "GetSystemTimeZones" };
}
