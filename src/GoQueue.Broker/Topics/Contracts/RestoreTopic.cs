using GoQueue.Core;

namespace GoQueue.Broker.Topics;

/// <param name="Name">The name of the deleted topic.</param>
/// <param name="Id">Selects among deleted topics with that name; null selects the most recent.</param>
/// <param name="NewName">The name after the restore; null keeps the old one.</param>
/// <param name="IsDryRun">Whether to return the result without restoring.</param>
public sealed record RestoreTopic(string Name, TopicId? Id = null, string? NewName = null, bool IsDryRun = false);
