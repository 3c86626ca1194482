using GoQueue.Core;

namespace GoQueue.Metadata.Quorum;

/// <summary>The wait of a restarted majority for the other voters.</summary>
public sealed record VoterWait(NodeList Absent, TimeSpan Remaining);
