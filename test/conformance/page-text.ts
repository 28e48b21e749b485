// Writes docs/internals/conformance.md from the results of a run.
//
// The text comes from the comparison itself, so that it names every difference and current counts. The test of the
// comparison fails if the page differs.

import { kindsIn, queriedZones } from './answer-kinds.ts'
import { resolverQuestions } from './compare-resolvers.ts'
import { type Comparison, differences, questions } from './compare-servers.ts'

export function pageText(comparisons: ReadonlyMap<string, Comparison>): string {
  const rows = [...comparisons].map(([peer, { alike, explained, unexplained }]) => {
    const differ = [...explained.values()].reduce((sum, count) => sum + count, 0)
    return `| ${peer} | ${alike} | ${differ} | ${unexplained.length} |`
  })
  const reasons = differences.map(({ why }) => {
    const counts = [...comparisons].flatMap(([peer, { explained }]) => {
      const count = explained.get(why)
      return count === undefined ? [] : [`${peer} ${count}`]
    })
    return `- ${why} (${counts.join(', ')})`
  })
  return `${head}
## Beside other servers

${questions.length} queries over TCP for the same signed zone files, most of them with the DO bit. The test compares
status, AA, and the records of all three sections with their TTLs, but not order, compression and EDNS.

| server | equal responses | different, for a reason below | different without a reason |
|---|---|---|---|
${rows.join('\n')}

The reasons, with the number of responses that each explains:

${reasons.join('\n')}

${fuzzing}`
}

const validated = `${kindsIn('').length} kinds of answer validated (AD) in each of ${queriedZones.length} zones`
const compared =
  `| \`inxt resolver\` | the same, and ${resolverQuestions.length} results like those that \`unbound\`, ` +
  '`kresd` and `pdns_recursor` have in common, or a reason |'
const head = `# Conformance

This page shows how other programs judge the name server. A test writes it from its results:
\`INXT_WRITE=conformance node --test test/conformance/compare-servers.test.ts\`, as root on Debian, where the
test installs missing programs.

The lab is a network namespace with a signed root at the addresses of the real root servers and a signed top-level
domain (both NSD), so that unmodified programs start at their usual addresses. Below it \`inxt serve dns\`
serves zones signed by \`inxt domain zone sign\`: \`example.lab\` with NSEC and \`third.lab\` with NSEC3 (ECDSA
P-256), \`ed.lab\` and \`ed3.lab\` the same with Ed25519. The server signs two more zones online (\`--sign-online\`,
denial by RFC 9824): \`live.lab\` with P-256 and \`edlive.lab\` with Ed25519. \`owner.lab\` is served like the
published zone of an owner: validated, with the addresses of five edges, which rotate from answer to answer. All
zones are reachable by IPv4 and IPv6.

## Checkers and resolvers

Each row is a test of \`test/conformance/outside.test.ts\`:

| program | required result |
|---|---|
| \`unbound\`, \`named\`, \`pdns_recursor\`, \`kresd\` | ${validated} |
| | a signed child zone validated, an unsigned one not; expired and wrong signatures refused; addresses of a site |
${compared}
| \`delv\` | fully validated, from the root down |
| \`zonemaster-cli\` | no message of level NOTICE or above, in each zone |
| \`dnsviz\` | neither errors nor warnings, in each zone |
| \`kdig\` | TLS (certificate checked), HTTPS by POST and GET, persistent TCP, cookie, NSID, subnet, padding, EDNS 1 |
| \`dig\` | NOERROR for 65 types of query |
`

const fuzzing = `## Fuzzing

The fuzzer keeps inputs that reach new blocks of code, as V8 counts them, and mutates them further. Invalid input may
only cause a Fault, encoding must restore the decoded bytes, the text of a record must contain all of its octets, and a
response must respect the limits of its query.

\`\`\`sh
npm run test:long -- fuzz wire responder data transfer master --minutes 10
npm run test:long -- fuzz bundle subnet frames doh --minutes 2
npm run test:long -- fuzz flood --seconds 10
\`\`\`

The last command sends noise and mutated queries to a responder with five zones, and reports the growth of its heap.
`
