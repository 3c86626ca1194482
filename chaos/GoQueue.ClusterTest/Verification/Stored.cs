using GoQueue.ClusterTest.Loads;

namespace GoQueue.ClusterTest.Verification;

/// <summary>A message that was read back.</summary>
/// <param name="Message">Null if the body is corrupt or not a test message.</param>
internal readonly record struct Stored(int Partition, long Offset, TestMessage? Message);
