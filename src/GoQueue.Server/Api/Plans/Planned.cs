using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Plans;

/// <summary>What came of an act that can be shown before it is done.</summary>
/// <param name="Plan">Of a dry run; null when it is done.</param>
/// <param name="Answer">Of what is done; null for a plan.</param>
internal readonly record struct Planned<T>(V1.Plan? Plan, T? Answer)
    where T : class;
