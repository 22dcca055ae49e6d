namespace Csmr.TestKit.Documents;

/// <summary>Files that tests generate. To approve a change, run the test with <c>CSMR_APPROVE=1</c> and read the difference.</summary>
public static class Approval
{
    /// <summary>Reads the approved text of a file. With <c>CSMR_APPROVE=1</c>, it writes the generated text first.</summary>
    /// <param name="file">The file.</param>
    /// <param name="generated">The text that it should have.</param>
    /// <returns>The text that it has.</returns>
    public static string Read(string file, string generated)
    {
        if (Environment.GetEnvironmentVariable("CSMR_APPROVE") == "1")
        {
            File.WriteAllText(file, generated);
        }

        return File.ReadAllText(file);
    }
}
