using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Metadata.Recovery;

/// <summary>The state of a partition's log on the survivor.</summary>
/// <param name="OpenTransactions">The transactions that have no marker in the log.</param>
public sealed record SurvivingLog(Offset End, IReadOnlyList<TransactionId> OpenTransactions);
