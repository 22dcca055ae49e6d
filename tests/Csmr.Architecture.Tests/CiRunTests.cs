using Csmr.Harness;

namespace Csmr.Architecture.Tests;

/// <summary><c>.ci/run</c> in a repository of its own, whose <c>scripts/test</c> only prints its arguments.</summary>
public sealed class CiRunTests
{
    private const string First = "lint chaos console defects seeds system upgrade";
    private const string Second = "lint packages pods seeds silos site surroundings system";
    private const string Third = "lint clients memory seeds system";
    private const string All = "lint chaos clients console defects memory packages pods seeds silos site surroundings system upgrade";

    private const string Script = """
        set -e
        cd "$1" && mkdir .ci scripts && cp "$2/.ci/run" .ci
        printf '#!/bin/sh\n[ "$1" = --jobs ] && exec "%s" --jobs\necho "test $* ($CSMR_SIM_FIRST_SEED)"\n' "$2/scripts/test" >scripts/test
        chmod +x scripts/test
        export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE="$3T12:00:00Z"
        unset CSMR_SIM_FIRST_SEED
        git init -q
        git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m "A change" -m "$4"
        git rev-parse HEAD
        .ci/run $5
        """;

    [Theory]
    [InlineData("2030-01-01", "", "", First)]
    [InlineData("2030-01-02", "", "", Second)]
    [InlineData("2030-01-03", "", "", Third)]
    [InlineData("2030-01-02", "CI-Jobs: chaos, upgrade", "", "lint chaos packages pods seeds silos site surroundings system upgrade")]
    [InlineData("2030-01-01", "CI-Jobs: all", "", All)]
    [InlineData("2030-01-02", "", "--all", All)]
    public async Task Run_ChoosesJobsAndSeedsByTheCommit(string day, string trailer, string flag, string jobs)
    {
        using var folder = new TemporaryDirectory();
        var lines = (await Tool.RunAsync("bash", "-c", Script, "bash", folder.Path, Repository.Root, day, trailer, flag)).Trim()
            .Split('\n');

        Assert.Equal([$"test --long {jobs} ({Convert.ToInt64(lines[0][..12], 16)})", "test  ()"], lines[^2..]);
    }
}
