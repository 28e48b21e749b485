// Generates docs/reference/rights.md from the table that test/e2e/rights.test.ts tries.

import { commandOf, otherCommands, protocolTexts, type Right, rights } from '../rights/table.ts'
import { commandNames } from './commands-page.ts'
import { wrapped } from './wrap-lines.ts'

const code = (text: string): string => `\`${text}\``
const flags = /--(revoke|recover|preview)/

export function rightsPage(): string {
  const names = commandNames().map(({ name }) => name)
  const verdicts = ({ what, roles, scopes, deployKey }: Right): string[] => [
    what,
    ...(['administrator', 'publisher', 'viewer'] as const).map(role => (roles.includes(role) ? 'yes' : 'no')),
    scopes.map(code).join(' or ') || 'no',
    deployKey === 'scope' ? code(scopes[0]!) : (deployKey ?? 'no'),
  ]
  const ways = ({ what, commands, protocols = [] }: Right): string[] => {
    const used = commands.map(commandOf).map(({ line }) => {
      const name = names.find(one => `${line} `.startsWith(`${one} `))
      return [name, flags.exec(line)?.[0] ?? []].flat().join(' ')
    })
    const others = protocols.map(protocol => protocolTexts[protocol])
    return [what, [...new Set(used)].map(code).join(', '), others.join(', ')]
  }
  const table = (cells: (right: Right) => string[]): string =>
    rights.map(right => `| ${cells(right).join(' | ')} |`).join('\n')
  const others = Object.entries(otherCommands).map(([why, list]) =>
    wrapped(`- ${why} ${list.map(code).join(', ')}`, '  '),
  )
  return `# Rights

This page says what the members and [keys](../publishing/ci.md#create-a-key) of a
[team](../operating/private-network.md) may do.
It is generated from \`test/rights/table.ts\`, and \`npm run test:long -- rights\` tries each entry on a private
network.

| right | administrator | publisher | viewer | key, with the scope | deploy key |
|---|---|---|---|---|---|
${table(verdicts)}

- A member or key with named sites has its rights only for those sites and their domains. \`inxt domain add\` needs the
  right for all sites, or for that domain.
- Content belongs to its site. Such a member or key reads and publishes only the versions of its sites, public versions,
  and files that it has uploaded. A CID gives no right.
  Lists and the history [leave out other sites](../operating/private-network.md#content-belongs-to-its-site).
- A key with only the scope \`publish-previews\` sees its own previews, and the live and earlier versions of its sites.
- A key has at most the present rights of its maker. Its maker, administrators and the key itself can revoke it.
- A key that has expired, was revoked or whose maker was removed has no right. Nor has a removed member.
- A [linked device](../operating/private-network.md#devices) has the present rights of its member, until it is revoked.
- Root on any edge is an administrator.
- Whoever can publish a function can read the site's secrets and stored values with it.

## What needs which right

The schema of the [HTTP API](http-api.md) names the right that each route needs.

| right | commands | protocols |
|---|---|---|
${table(ways)}

The other commands:

${others.join('\n')}
`
}
