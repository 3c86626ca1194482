using GoQueue.Core.Records;

namespace GoQueue.Storage;

/// <summary>A predicate on a batch header, supplied by a layer above the log.</summary>
public delegate bool BatchCondition(in RecordBatchHeader batch);
