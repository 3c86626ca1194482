namespace GoQueue.Metadata.Commands;

/// <content>Command type numbers and their current format versions.</content>
public static partial class MetadataCommandCodec
{
    private enum CommandType : short
    {
        FormCluster = 1,
        AllocateProducerIds = 2,
        CreateTopic = 3,
        AlterTopic = 4,
        DeleteTopic = 5,
        RegisterBroker = 6,
        AlterBroker = 7,
        UnregisterBroker = 8,
        AlterPartitions = 9,
        AlterInSync = 10,
        AddPartitions = 11,
        SetReassignmentRate = 12,
        ReportLoss = 13,
        CreateGroup = 14,
        AlterGroup = 15,
        RebalanceGroup = 16,
        DeleteGroup = 17,
        EndSplit = 18,
        DeclareGroup = 19,
        AlterTransactions = 20,
        AlterAccess = 30,
        AlterSettings = 40,
        RegisterSchema = 45,
        DeleteSchemas = 46,
        SetSchemaSetting = 47,
        AlterTenant = 60,
        Import = 70,
        RestoreTopic = 87,
        ForgetMissedMarkers = 88,
        AlterJob = 96,
        RaiseLevel = 104,
        AlterOffsets = 110,
        UpdateMembers = 111,
        RecordLoss = 120,
        ClearLoss = 121,
        AddDeadLetterSource = 135,
        RemoveSource = 136,
    }

    /// <summary>
    /// Returns the newest format version of a command type. Older versions must stay readable, because existing logs may contain them.
    /// </summary>
    private static short NewestVersion(CommandType type) =>
        type switch
        {
            CommandType.CreateTopic => 5,
            CommandType.AlterTopic => 4,
            CommandType.RegisterBroker => 3,
            CommandType.FormCluster
            or CommandType.AddPartitions
            or CommandType.EndSplit
            or CommandType.RebalanceGroup
            or CommandType.DeleteTopic
            or CommandType.AlterTransactions
            or CommandType.AlterTenant => 2,
            _ => 1,
        };
}
