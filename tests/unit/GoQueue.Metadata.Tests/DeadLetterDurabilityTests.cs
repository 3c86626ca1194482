using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class DeadLetterDurabilityTests
{
    [Theory]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    [InlineData(false, false, false)] // an operator has weakened the dead-letter topic itself
    public void A_dead_letter_topic_follows_a_safer_source(bool hasSourceChanged, bool isShared, bool isRaised)
    {
        TopicImage topic = StateAfter(Create(1, "orders.dlq")).Image.Topics[0];
        TopicSettings safe = topic.Settings with { FlushMode = TopicFlushMode.Flush, UncleanLeaderElection = false };
        TopicSettings weak = safe with { FlushMode = TopicFlushMode.None, UncleanLeaderElection = true, InheritsRetention = true };

        TopicSettings result = DeadLetterSettings
            .Follow(hasSourceChanged ? weak : safe, safe, topic.With(weak, topic.Version), isShared)!
            .ApplyTo(weak);

        Assert.Equal((isRaised, isRaised), (result.FlushMode == TopicFlushMode.Flush, !result.UncleanLeaderElection));
    }
}
