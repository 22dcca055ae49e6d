using Csmr.Check;

if (args is not [var assembly])
{
    await Console.Error.WriteLineAsync("Usage: dotnet Csmr.Check.dll ASSEMBLY");
    return 2;
}

var lines = BuildLine.Find(assembly);
lines.ForEach(Console.WriteLine);
return lines.Exists(static line => line.IsError) ? 1 : 0;
