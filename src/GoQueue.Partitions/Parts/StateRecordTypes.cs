namespace GoQueue.Partitions.Parts;

/// <summary>Types of state records (docs/internals/formats/state-records.md). A type never changes its meaning.</summary>
internal static class StateRecordTypes
{
    public const short ProducerMark = 100;

    public const short CursorOpened = 110;
    public const short CursorCommitted = 111;
    public const short MessagesSettled = 112;
    public const short MessagesFailed = 113;
    public const short CursorClosed = 114;
    public const short MessagesLeased = 115;
    public const short DelayedPurged = 116;
    public const short MessagesLost = 117;
    public const short CursorRestored = 119;

    public const short MessageScheduled = 120;
    public const short MessageMoved = 121;
    public const short MessageCancelled = 122;
    public const short ScheduleCreated = 123;
    public const short ScheduleAdvanced = 124;
    public const short ScheduleDeleted = 125;

    public const short Enlisted = 130;
    public const short AbortedForgotten = 131;
    public const short AbortedRestored = 132;

    public const short ScheduleRewound = 135;
    public const short ScheduleSealed = 136;

    public const short IdMark = 140;
    public const short IdsSealed = 141;
    public const short RangeUploaded = 150;
    public const short RatesSpent = 160;
    public const short FilterChanged = 161;
    public const short MessagesDeferred = 162;
    public const short DelayedSkipped = 163;
    public const short ScheduleChanged = 164;
    public const short HiddenRangesMerged = 165;
    public const short LaneRangesMerged = 166;

    public const short MessagesReleased = 167;
    public const short HistoryMark = 170;
    public const short HistorySealed = 171;
}
