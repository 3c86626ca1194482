using GoQueue.Core;

namespace GoQueue.Broker.Topics;

/// <param name="Name">That the topic had.</param>
/// <param name="Id">Which of those; null for the one that was deleted last.</param>
/// <param name="NewName">That it is to have; null for the same.</param>
/// <param name="IsDryRun">Answers the same and changes nothing.</param>
public sealed record RestoreTopic(string Name, TopicId? Id = null, string? NewName = null, bool IsDryRun = false);
