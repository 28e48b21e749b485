// Generates docs/reference/settings.md from the definitions of the settings.

import { settingDefinitions } from '../../config/all-settings.ts'
import { presets } from '../../config/presets.ts'
import { isReloadable } from '../../config/reloadable-settings.ts'
import { renamedSettings } from '../../config/renamed-settings.ts'
import type { SettingDefinition } from '../../config/setting-definition.ts'
import { quantityText, rangeText } from '../../config/units.ts'

const definitions: Readonly<Record<string, SettingDefinition>> = settingDefinitions

/** The section of each prefix, in the order of the page. Any other prefix gets a section of its own at the end. */
const sections: Readonly<Record<string, readonly string[]>> = {
  'The edge': ['edge', 'log', 'admin'],
  Ethereum: ['chain'],
  DNS: ['dns'],
  'Domains and zones': ['domains', 'zones'],
  HTTP: ['http', 'site', 'gateway'],
  Certificates: ['certificates'],
  'Origins and their cache': ['origin', 'cache'],
  Content: ['store', 'content'],
  IPFS: ['ipfs'],
  'Functions and their key-value store': ['functions', 'redis'],
  'Applications and services': ['hosting', 'discovery'],
  Payments: ['payments'],
  'Client locations': ['clients'],
  'Other edges': ['overlay', 'membership', 'coordinates', 'pgrid', 'records'],
}

/** A longer default would widen its column, so it stands below the table. */
const cellLengthMax = 40

const introduction = `# Settings

\`inxt edge\` and \`inxt serve\` read settings from three sources. A later source overrides an earlier one:

1. \`--preset NAME\`: \`internet\` has the defaults of this page, and \`devnet\` [changes some](#the-devnet-preset).
2. \`--config FILE\`: a JSON file. Names may be flat or nested, and comments are allowed.
3. \`--set name=value\`, which may be repeated.

\`\`\`json
{
  "edge.address": "203.0.113.7",
  "cache": { "bytesMax": "512MiB" },
  "http.drainMs": "2m",
  "origin.proxy": false
}
\`\`\`

| kind | how to write it | a number without a unit means |
|---|---|---|
| size | \`KiB\`, \`MiB\`, \`GiB\`, \`TiB\` (× 1024); \`B\`, \`kB\`, \`MB\`, \`GB\`, \`TB\` (× 1000) | bytes |
| duration | \`ms\`, \`s\`, \`m\`, \`h\`, \`d\` | the unit at the end of the name: \`Ms\` or \`S\` |
| switch | \`on\` or \`off\`; in a file also \`true\` or \`false\` | |

SIGHUP (\`systemctl reload inxt-edge\`) applies the settings that are marked *reloadable*. The others need a restart.
This page is generated from \`config/all-settings.ts\`.
`

export function settingsPage(): string {
  const bySection = Map.groupBy(Object.keys(definitions), sectionOf)
  const titles = [...new Set([...Object.keys(sections), ...bySection.keys()])].filter(title =>
    bySection.has(title),
  )
  const contents = titles.map(title => `- [${title}](#${title.toLowerCase().replaceAll(' ', '-')})`)
  const devnet = Object.entries(presets.devnet).map(
    ([name, value]) => `| \`${name}\` | \`${typed(name, value)}\` |`,
  )
  const renamed = Object.entries(renamedSettings).map(([old, name]) => `| \`${old}\` | \`${name}\` |`)
  return `${introduction}
${contents.join('\n')}

${titles.map(title => section(title, bySection.get(title)!)).join('\n')}
## The devnet preset

\`--preset devnet\` is for edges that all run on one machine.

| setting | value |
|---|---|
${devnet.join('\n')}

## Old names

These names are still accepted. The edge then logs the new name.

| old name | new name |
|---|---|
${renamed.join('\n')}
`
}

function sectionOf(name: string): string {
  const prefix = name.split('.')[0]!
  return Object.keys(sections).find(title => sections[title]!.includes(prefix)) ?? prefix
}

function section(title: string, names: readonly string[]): string {
  const notes: string[] = []
  const rows = names.map(name => {
    const definition = definitions[name]!
    const value = typed(name, definition.default)
    const isLong = value.length > cellLengthMax
    if (isLong) notes.push(`\nThe default of \`${name}\` is:\n\n\`\`\`\n${value}\n\`\`\`\n`)
    const cells = [
      `\`${name}\``,
      isLong ? 'see below' : value === '' ? 'empty' : `\`${value}\``,
      `${definition.description} ${definition.advice}${isReloadable(name) ? ' *Reloadable.*' : ''}`,
      'pattern' in definition ? definition.expected : rangeText(definition),
    ]
    return `| ${cells.map(cell => cell.replaceAll('<', '&lt;')).join(' | ')} |\n`
  })
  return `## ${title}\n\n| setting | default | meaning | values |\n|---|---|---|---|\n${rows.join('')}${notes.join('')}`
}

/** The value as an operator would type it. */
function typed(name: string, value: number | string): string {
  const definition = definitions[name]!
  return 'pattern' in definition ? `${value}` : quantityText(Number(value), definition.unit)
}
