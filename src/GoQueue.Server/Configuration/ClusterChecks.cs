namespace GoQueue.Server.Configuration;

/// <summary>Reports cluster options that are invalid only in combination.</summary>
internal static class ClusterChecks
{
    public static void Check(EffectiveConfiguration values, List<string> problems)
    {
        if (ClusterTexts.IsNone(values.Get(OptionCatalog.SeedDns)) && !ClusterTexts.IsNone(values.Get(OptionCatalog.SeedDnsServer)))
        {
            problems.Add($"seed-dns-server ({values.SourceOf(OptionCatalog.SeedDnsServer)}): requires seed-dns");
        }

        if (!ClusterTexts.IsNone(values.Get(OptionCatalog.Peers)) && !ClusterTexts.IsNone(values.Get(OptionCatalog.SeedDns)))
        {
            problems.Add(
                $"seed-dns ({values.SourceOf(OptionCatalog.SeedDns)}) and peers ({values.SourceOf(OptionCatalog.Peers)}) are mutually "
                    + "exclusive: set only one of them"
            );
        }
    }
}
