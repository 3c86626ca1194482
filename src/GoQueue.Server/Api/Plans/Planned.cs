using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Plans;

/// <summary>The result of an operation that supports dry runs.</summary>
/// <param name="Plan">The plan of a dry run; null if the operation was applied.</param>
/// <param name="Applied">The result of the applied operation; null for a dry run.</param>
internal readonly record struct Planned<T>(V1.Plan? Plan, T? Applied)
    where T : class;
