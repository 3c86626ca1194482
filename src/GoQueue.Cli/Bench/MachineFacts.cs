using System.Runtime.InteropServices;
using GoQueue.Platform;

namespace GoQueue.Cli.Bench;

/// <summary>Describes the machine that ran a benchmark.</summary>
internal sealed record MachineFacts(int Cores, string Processor, string Kernel, string Runtime, long MemoryBytes)
{
    public static MachineFacts Read() =>
        new(
            Environment.ProcessorCount,
            ProcFiles.ReadCpuModel() ?? RuntimeInformation.ProcessArchitecture.ToString(),
            ProcFiles.ReadKernelRelease() is { } release ? "Linux " + release : RuntimeInformation.OSDescription,
            RuntimeInformation.FrameworkDescription,
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes
        );
}
