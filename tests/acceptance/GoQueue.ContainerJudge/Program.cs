using GoQueue.ContainerJudge;

// The image as its users run it; see tests/acceptance/container.
string image = args is [string name] ? name : throw new ArgumentException("usage: GoQueue.ContainerJudge IMAGE");
await OneNode.KeepsMessagesAsync(image);
await OneNode.WorksInLittleMemoryAsync(image);
await OneNode.NamesFolderOfAnotherUserAsync(image);
await ThreeNodes.RestartInTurnAsync(image);
