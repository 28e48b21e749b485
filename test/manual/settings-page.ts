// Generates docs/reference/settings.md from the definitions of the settings.

import { quantityText, rangeText } from '../../base/text/units.ts'
import { type SettingName, settingDefinitions } from '../../config/all-settings.ts'
import { presets } from '../../config/presets.ts'
import { isReloadable } from '../../config/reloadable-settings.ts'
import type { SettingDefinition } from '../../config/setting-definition.ts'

const definitions: Readonly<Record<string, SettingDefinition>> = settingDefinitions

const usual: readonly SettingName[] = [
  'edge.address',
  'edge.ipv6',
  'edge.listen',
  'edge.mapPorts',
  'edge.monthlyTrafficBytes',
  'log.level',
  'admin.address',
  'admin.port',
  'dns.port',
  'http.port',
  'http.tlsPort',
  'http.trustedProxies',
  'http.proxyProtocol',
  'overlay.port',
  'certificates.authority',
  'certificates.contact',
  'store.bytesMax',
  'content.siteBytesMax',
  'cache.bytesMax',
  'cache.diskBytesMax',
  'origin.ports',
  'origin.privateNetworks',
  'functions.run',
  'functions.memoryBytesMax',
  'functions.storeBytesMax',
  'functions.objectBytesMax',
  'functions.diskBytesMax',
  'redis.port',
  'hosting.run',
  'hosting.processors',
  'hosting.memoryBytesMax',
  'hosting.volumeBytesMax',
  'hosting.internet',
]

/** Parts of the edge that work without attention. */
const internals = /^(membership|coordinates|pgrid|records|dns\.rrl)\./

/** Timeouts, intervals and counts are fine-tuning; addresses, ports, files, switches and sizes are not. */
function isFineTuning(name: string): boolean {
  if (name.endsWith('.replicas') && !internals.test(name)) return false
  return internals.test(name) || ['ms', 's', 'count', 'blocks'].includes(definitions[name]!.unit)
}

/** The section of each prefix, in the order of the page. Any other prefix gets a section of its own at the end. */
const sections: Readonly<Record<string, readonly string[]>> = {
  'The edge': ['edge', 'log', 'admin'],
  Ethereum: ['chain'],
  ENS: ['ens'],
  DNS: ['dns'],
  'Domains and zones': ['domains', 'zones'],
  HTTP: ['http', 'site', 'gateway', 'requestLog'],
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

/** The order of the rows, which is independent of the features that define them. */
const prefixes =
  `log edge admin dns http origin cache site requestLog gateway functions redis discovery hosting
  certificates store content ipfs overlay membership coordinates pgrid records clients domains zones chain ens
  payments`.split(/\s+/)
const prefixOf = (name: string): string => name.split('.')[0]!

/** A longer default would widen its column, so it stands below the table. */
const cellLengthMax = 40

const introduction = `# Settings

\`inxt edge\` and \`inxt serve\` read settings from three sources. A later source overrides an earlier one:

1. \`--preset NAME\`: \`internet\` has the defaults of this page, and \`devnet\` [changes some](#the-devnet-preset).
2. \`--config FILE\`: a JSON file. Names may be flat or nested, and comments are allowed.
3. \`--set name=value\`, which may be repeated.

In a private network, the defaults of some [limits](limits.md#settings) grow with the machine.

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
| number | a whole number | |
| switch | \`on\` or \`off\`; in a file also \`true\` or \`false\` | |

SIGHUP (\`systemctl reload inxt-edge\`) applies the settings that are marked *reloadable*. The others need a restart.
This page is generated from \`config/all-settings.ts\`.
`

const usualLead = 'The commands that set up a server choose what it needs. Operators change these most often.'

const tuningLead =
  'Change these timeouts, intervals and limits only if a message or a measurement points to one.'

export function settingsPage(): string {
  const rankOf = (name: string): number => [...prefixes, prefixOf(name)].indexOf(prefixOf(name))
  const others = Object.keys(definitions)
    .filter(name => !usual.includes(name as SettingName))
    .sort((a, b) => rankOf(a) - rankOf(b))
  const bySection = Map.groupBy(
    others.filter(name => !isFineTuning(name)),
    sectionOf,
  )
  const titles = [...new Set([...Object.keys(sections), ...bySection.keys()])].filter(title =>
    bySection.has(title),
  )
  const contents = ['Usual settings', ...titles, 'Fine-tuning'].map(
    title => `- [${title}](#${title.toLowerCase().replaceAll(' ', '-')})`,
  )
  const devnet = Object.entries(presets.devnet).map(
    ([name, value]) => `| \`${name}\` | \`${typed(name, value)}\` |`,
  )
  return `${introduction}
${contents.join('\n')}

${section('Usual settings', usual, usualLead)}
${titles.map(title => section(title, bySection.get(title)!)).join('\n')}
${section('Fine-tuning', others.filter(isFineTuning), tuningLead)}
## The devnet preset

\`--preset devnet\` is for edges that all run on one machine.

| setting | value |
|---|---|
${devnet.join('\n')}
`
}

function sectionOf(name: string): string {
  const prefix = prefixOf(name)
  return Object.keys(sections).find(title => sections[title]!.includes(prefix)) ?? prefix
}

function section(title: string, names: readonly string[], lead = ''): string {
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
      'pattern' in definition ? definition.expected : rangeText(definition).replace(/^.*?from /, ''),
    ]
    return `| ${cells.map(cell => cell.replaceAll('<', '&lt;')).join(' | ')} |\n`
  })
  const head = lead === '' ? `## ${title}` : `## ${title}\n\n${lead}`
  return `${head}\n\n| setting | default | meaning | values |\n|---|---|---|---|\n${rows.join('')}${notes.join('')}`
}

/** The value as an operator would type it. */
function typed(name: string, value: number | string): string {
  const definition = definitions[name]!
  return 'pattern' in definition ? `${value}` : quantityText(Number(value), definition.unit)
}
