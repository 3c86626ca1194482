// Adds the dry-run interfaces to the generated messages.
namespace GoQueue.Contracts.V1;

public sealed partial class RevokeKeyRequest : IPlannedRequest;

public sealed partial class RevokeKeyResponse : IPlannedResponse;

public sealed partial class AddRulesRequest : IPlannedRequest;

public sealed partial class AddRulesResponse : IPlannedResponse;

public sealed partial class RemoveRuleRequest : IPlannedRequest;

public sealed partial class RemoveRuleResponse : IPlannedResponse;

public sealed partial class StartReassignmentRequest : IPlannedRequest;

public sealed partial class StartReassignmentResponse : IPlannedResponse;

public sealed partial class CancelReassignmentRequest : IPlannedRequest;

public sealed partial class CancelReassignmentResponse : IPlannedResponse;

public sealed partial class TransferLeaderRequest : IPlannedRequest;

public sealed partial class TransferLeaderResponse : IPlannedResponse;

public sealed partial class DrainBrokerRequest : IPlannedRequest;

public sealed partial class DrainBrokerResponse : IPlannedResponse;

public sealed partial class RemoveBrokerRequest : IPlannedRequest;

public sealed partial class RemoveBrokerResponse : IPlannedResponse;

public sealed partial class GroupsDeleteRequest : IPlannedRequest;

public sealed partial class GroupsDeleteResponse : IPlannedResponse;

public sealed partial class AlterSettingsRequest : IPlannedRequest;

public sealed partial class AlterSettingsResponse : IPlannedResponse;

public sealed partial class SchedulesDeleteRequest : IPlannedRequest;

public sealed partial class SchedulesDeleteResponse : IPlannedResponse;

public sealed partial class SchemasDeleteRequest : IPlannedRequest;

public sealed partial class SchemasDeleteResponse : IPlannedResponse;

public sealed partial class SchemasSetCompatibilityRequest : IPlannedRequest;

public sealed partial class SchemasSetCompatibilityResponse : IPlannedResponse;

public sealed partial class SchemasSetModeRequest : IPlannedRequest;

public sealed partial class SchemasSetModeResponse : IPlannedResponse;

public sealed partial class TenantsDeleteRequest : IPlannedRequest;

public sealed partial class TenantsDeleteResponse : IPlannedResponse;

public sealed partial class TenantsSetQuotaRequest : IPlannedRequest;

public sealed partial class TenantsSetQuotaResponse : IPlannedResponse;

public sealed partial class TransactionsCancelRequest : IPlannedRequest;

public sealed partial class TransactionsCancelResponse : IPlannedResponse;

public sealed partial class AlterTopicRequest : IPlannedRequest;

public sealed partial class AlterTopicResponse : IPlannedResponse;

public sealed partial class AddPartitionsRequest : IPlannedRequest;

public sealed partial class AddPartitionsResponse : IPlannedResponse;

public sealed partial class DeleteMessagesRequest : IPlannedRequest;

public sealed partial class DeleteMessagesResponse : IPlannedResponse;

public sealed partial class BalanceLeadersRequest : IPlannedRequest;

public sealed partial class BalanceLeadersResponse : IPlannedResponse;

public sealed partial class TransferControllerRequest : IPlannedRequest;

public sealed partial class TransferControllerResponse : IPlannedResponse;

public sealed partial class UndrainBrokerRequest : IPlannedRequest;

public sealed partial class UndrainBrokerResponse : IPlannedResponse;

public sealed partial class PromoteBrokerRequest : IPlannedRequest;

public sealed partial class PromoteBrokerResponse : IPlannedResponse;

public sealed partial class GroupsPauseRequest : IPlannedRequest;

public sealed partial class GroupsPauseResponse : IPlannedResponse;

public sealed partial class RotateKeyRequest : IPlannedRequest;

public sealed partial class RotateKeyResponse : IPlannedResponse;

public sealed partial class DelayedCancelRequest : IPlannedRequest;

public sealed partial class DelayedCancelResponse : IPlannedResponse;

public sealed partial class DelayedMoveRequest : IPlannedRequest;

public sealed partial class DelayedMoveResponse : IPlannedResponse;

public sealed partial class AlterReassignmentRequest : IPlannedRequest;

public sealed partial class AlterReassignmentResponse : IPlannedResponse;
