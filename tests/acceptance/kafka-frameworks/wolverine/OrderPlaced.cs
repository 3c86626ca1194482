namespace WolverineApp;

public sealed record OrderPlaced(int Id);
