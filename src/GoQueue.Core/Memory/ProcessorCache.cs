using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace GoQueue.Core;

/// <summary>
/// Prefetch hints for loops that access a large array at random, so that the CPU can load several cache lines concurrently.
/// </summary>
public static class ProcessorCache
{
    /// <summary>Hints that the location will be read soon. This affects only performance.</summary>
    public static unsafe void Prefetch<T>(ref readonly T place)
    {
        if (Sse.IsSupported)
        {
            // If the garbage collector moves the array, the hint is merely useless.
            Sse.Prefetch0(Unsafe.AsPointer(ref Unsafe.AsRef(in place)));
        }
    }
}
