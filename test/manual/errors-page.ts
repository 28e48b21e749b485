// Generates docs/reference/errors.md from the list of faults.

import { type FaultCode, faultCodes } from '../../base/fault.ts'
import { exitCodes } from '../../cli/report-error.ts'

export function errorsPage(): string {
  const rows = Object.entries(faultCodes).map(
    ([code, [meaning, hint]]) =>
      `| \`${code}\` | ${exitCodes[code as FaultCode] ?? 1} | ${meaning} | ${hint} |`,
  )
  return `# Errors

A command that fails prints three lines to standard error: what happened, what it means, and what to try. With
\`--json\`, every command also prints the error to standard output:

\`\`\`json
{ "error": { "code": "name/taken", "message": "…", "meaning": "…", "hint": "…" } }
\`\`\`

Scripts can rely on \`code\` and on the exit code. The texts may change. A bug in inxt has the code \`bug\`.

| exit code | meaning |
|---|---|
| 1 | The same command would fail again. |
| 2 | The network did not answer or confirm in time. Run the same command again. |
| 3 | Somebody else changed the name at the same time. |

The [HTTP API](http-api.md) uses the same codes. This page is generated from \`base/fault.ts\`.

| code | exit code | what it means | what to try |
|---|--:|---|---|
${rows.join('\n')}
`
}
