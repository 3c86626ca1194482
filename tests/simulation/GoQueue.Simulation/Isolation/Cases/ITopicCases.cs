using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Isolation.Cases;

/// <summary>The requests of one feature, on a topic that had data in every partition before some of them became unavailable.</summary>
internal interface ITopicCases
{
    TopicSettingsPatch Settings => new();

    /// <summary>Runs in the healthy cluster.</summary>
    Task PrepareAsync(Probe probe, TopicImage topic);

    /// <summary>Runs while the faults last.</summary>
    Task RunAsync(Probe probe, TopicImage topic);
}
