namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The kind of object that is missing or corrupt.</summary>
internal enum DamagedObject
{
    /// <summary>An earlier controller has reported only that the backup is damaged.</summary>
    Unknown = 0,
    Manifest = 1,
    Part = 2,
    Range = 3,
}

/// <summary>One finding of a verification.</summary>
/// <param name="Text">The description for operators.</param>
internal sealed record BackupProblem(DamagedObject Kind, string Key, string Text)
{
    public static BackupProblem[] Of(BackupDamage[] damage, CutManifest manifest) =>
        Array.ConvertAll(damage, one => new BackupProblem(
            one.Offsets is null ? DamagedObject.Part : DamagedObject.Range,
            one.Key,
            one.Describe(manifest)
        ));

    /// <summary>Returns whether the next backup has the problem too. Each backup has its own manifest.</summary>
    /// <param name="replaced">The keys of the objects that the next backup does not reuse.</param>
    public bool IsInherited(string[] replaced) => Kind != DamagedObject.Manifest && !replaced.Contains(Key, StringComparer.Ordinal);
}
