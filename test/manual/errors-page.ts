// Generates docs/reference/errors.md from the list of faults.

import { type FaultCode, faultCodes } from '../../base/fault.ts'
import { exitCodes } from '../../cli/report-error.ts'

export function errorsPage(): string {
  const rows = Object.entries(faultCodes).map(
    ([code, [meaning]]) => `| \`${code}\` | ${exitCodes[code as FaultCode] ?? 1} | ${meaning} |`,
  )
  return `# Errors

A command that fails prints to standard error what happened, what it means, and what to try. It omits a line that would
add nothing. With \`--json\`, every command also prints the error to standard output, always with these fields:

\`\`\`json
{ "error": { "code": "name/taken", "message": "…", "meaning": "…", "hint": "…" } }
\`\`\`

Scripts can rely on \`code\` and on the exit code. The texts may change. A bug in inxt has the code \`bug\`.

| exit code | meaning |
|---|---|
| 1 | The same command would fail again. |
| 2 | The network did not answer or confirm in time. Run the same command again. |
| 3 | Somebody else changed the name at the same time. |
| 4 | \`inxt network delegation --check\` found records that must change. |
| 78 | A restore has replaced this edge, so do not start it again. |

The [HTTP API](http-api.md) uses the same codes. This page is generated from \`base/fault.ts\`.

| code | exit code | what it means |
|---|--:|---|
${rows.join('\n')}

Errors that HTTP itself defines have the code \`http/\` and their status. Only the HTTP API and the gateway send them.

| code | what it means | what to try |
|---|---|---|
| \`http/404\` | There is no such route or content. | Check the path, and the version of the edge. |
| \`http/405\` | The route does not support the method. | Use a method from the \`Allow\` field of the response. |
| \`http/403\` | A page of another origin sent the request. | Send it from a program. |
| others, such as \`http/406\` | The gateway does not accept the request. | Read the hint in the response. |
`
}
