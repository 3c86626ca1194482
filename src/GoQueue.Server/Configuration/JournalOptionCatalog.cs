using GoQueue.Broker.Journaling;

namespace GoQueue.Server.Configuration;

/// <summary>The options of the shared journal.</summary>
internal static class JournalOptionCatalog
{
    public static readonly Option<JournalMode> Mode = OptionKinds.Choice(
        "storage.journal",
        JournalMode.Auto,
        "When small writes of all partitions share one fsync in the journal: auto (while several partitions write concurrently), on or "
            + "off. Durability is the same in every mode."
    );

    public static readonly Option<long> MaxBytes = OptionKinds.Bytes(
        "storage.journal-bytes",
        "512MiB",
        "1MiB",
        "16GiB",
        "Maximum disk space of the journal, which bounds the replay after a crash. It never exceeds the memory budget."
    );

    public static readonly Option<long> Buffer = OptionKinds.Bytes(
        "storage.journal-buffer",
        "128MiB",
        "1MiB",
        "16GiB",
        "Memory for journaled batches that are not yet in their segments, limited to a quarter of the node's memory budget. More "
            + "memory means fewer and larger segment writes."
    );
}
