using GoQueue.Metadata;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Hosting;

/// <summary>Runs the most expensive static initializers on another CPU while the main thread builds the host.</summary>
internal static class StartupPreload
{
    public static void Start() => new Thread(Run) { IsBackground = true, Name = "preload" }.Start();

    private static void Run()
    {
        GC.KeepAlive(V1.GoqueueReflection.Descriptor);
        GC.KeepAlive(V1.GroupsReflection.Descriptor);
        GC.KeepAlive(V1.ClusterReflection.Descriptor);
        GC.KeepAlive(V1.NodesReflection.Descriptor);
        GC.KeepAlive(V1.RedrivesReflection.Descriptor);
        GC.KeepAlive(V1.JobsReflection.Descriptor);
        GC.KeepAlive(V1.TransactionsReflection.Descriptor);
        GC.KeepAlive(MetadataImage.Empty);
    }
}
