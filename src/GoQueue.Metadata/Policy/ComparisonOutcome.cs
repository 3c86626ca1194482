namespace GoQueue.Metadata.Policy;

/// <summary>The result of a <see cref="LogComparison"/>.</summary>
public enum ComparisonOutcome
{
    /// <summary>Every reported eligible log is corrupt or an older copy.</summary>
    AwaitsIntactLog,

    /// <summary>The metadata is unconfirmed, so two logs are not enough.</summary>
    AwaitsAllEligible,

    /// <summary>The only eligible replica waits for the replicas that are out of sync.</summary>
    AwaitsWitnesses,

    /// <summary>The reported logs do not prove that the best one has every committed record.</summary>
    AwaitsSecondLog,

    /// <summary>The leader has every committed record, unless two disks have lost data or it is the only eligible replica.</summary>
    Verified,

    /// <summary>The best eligible log leads without a proof, because waiting has ended or cannot help.</summary>
    Unverified,

    /// <summary>A replica that is out of sync leads, because it loses less than every eligible one.</summary>
    Unclean,
}
