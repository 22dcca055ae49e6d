using Csmr.Hosting;
using Csmr.Hosting.Silos;

SmallQuota.RestartIfNeeded();
return await ServerProgram.RunAsync(args, Console.Out, Console.Error);
