// The lab: a root and a top-level domain served by NSD, the tested server for the zones below, and other programs
// around it.
//
// Other servers load the same zone files on addresses of their own. Four validating resolvers start at the root, as
// everywhere.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Ran } from '../harness/processes.ts'
import {
  inxt,
  type LabZones,
  labAddresses,
  makeZones,
  ownerAddresses,
  ownerZone,
  rootAddresses,
  subjectAddresses,
} from './lab-zones.ts'
import { answers, type Namespace, openNamespace } from './namespace.ts'

export const peerAddresses = {
  nsd: '50.1.1.1',
  knot: '51.1.1.1',
  bind: '52.1.1.1',
  powerdns: '54.1.1.1',
} as const
export const resolverAddresses = {
  unbound: '10.0.0.1',
  named: '10.0.0.2',
  recursor: '10.0.0.3',
  kresd: '10.0.0.4',
  /** `inxt resolver` listens here. */
  ours: '10.0.0.5',
} as const

export interface Lab {
  readonly namespace: Namespace
  readonly zones: LabZones
}

/** The root, the top-level domain and the tested server, answering. `hasBroken`: also zones with wrong signatures. */
export async function openLab(stack: AsyncDisposableStack, hasBroken = false): Promise<Lab> {
  const addresses = [...subjectAddresses, ...ownerAddresses, ...rootAddresses, ...labAddresses]
  const others = [...Object.values(peerAddresses), ...Object.values(resolverAddresses)]
  const namespace = await openNamespace([...addresses, ...others], resolverAddresses.unbound, stack)
  const zones = await makeZones(namespace, hasBroken)
  const upper = new Map([['.', zones.root], ['lab', zones.lab], ...zones.broken])
  await Promise.all([
    startNsd(namespace, 'upper', [...rootAddresses, ...labAddresses], upper),
    startSubject(namespace, zones),
  ])
  await Promise.all([
    answers(namespace, 'upper', labAddresses[0], 'lab'),
    answers(namespace, 'subject', subjectAddresses[0], 'example.lab'),
  ])
  return { namespace, zones }
}

/**
 * The tested server is ours. INXT_SUBJECT=nsd checks the lab itself: NSD must pass everything that is not specific to
 * ours.
 */
async function startSubject(namespace: Namespace, { subject, online, keyFolder }: LabZones): Promise<void> {
  if (process.env['INXT_SUBJECT'] === 'nsd') return startNsd(namespace, 'subject', subjectAddresses, subject)
  const certificate = ['-keyout', 'tls.key', '-out', 'tls.crt', '-subj', '/CN=ns1.example.lab', '-nodes']
  const words = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-days', '2']
  await namespace.run('openssl', [...words, ...certificate, '-addext', 'subjectAltName=DNS:ns1.example.lab'])
  const listeners = subjectAddresses.flatMap(address => [
    '--dns',
    address.includes(':') ? `[${address}]` : address,
  ])
  const files = [...subject, ...online].map(([zone, file]) => `${zone}=${file}`)
  await namespace.start('subject', process.execPath, [
    inxt,
    'serve',
    'dns',
    ...files,
    ...listeners,
    '--sign-online',
    keyFolder,
    '--dot',
    subjectAddresses[0],
    '--doh',
    subjectAddresses[0],
    '--tls-cert',
    join(namespace.folder, 'tls.crt'),
    '--tls-key',
    join(namespace.folder, 'tls.key'),
  ])
}

/** An owner's zone, served as edges serve it. */
export async function startOwner({ namespace, zones: { owner } }: Lab): Promise<void> {
  const script = join(import.meta.dirname, 'owner-server.ts')
  await namespace.start('owner', process.execPath, [script, owner.zone, owner.presigned, ...ownerAddresses])
  await answers(namespace, 'owner', ownerAddresses[0], ownerZone)
}

/** Runs NSD in the foreground on `addresses`; `label` names its log. */
export async function startNsd(
  namespace: Namespace,
  label: string,
  addresses: readonly string[],
  zones: ReadonlyMap<string, string>,
): Promise<void> {
  const path = (what: string): string => `"${join(namespace.folder, `${label}.${what}`)}"`
  const config = await namespace.file(
    `${label}.nsd.conf`,
    `server:
${addresses.map(address => `  ip-address: ${address}`).join('\n')}
  username: ""
  chroot: ""
  zonesdir: ""
  database: ""
  hide-version: yes
  minimal-responses: yes
  pidfile: ${path('pid')}
  xfrdfile: ${path('xfrd')}
  zonelistfile: ${path('zonelist')}
  xfrdir: "${namespace.folder}"
  rrl-ratelimit: 0
remote-control:
  control-enable: no
${[...zones].map(([zone, file]) => `zone:\n  name: "${zone}"\n  zonefile: "${file}"\n`).join('')}`,
  )
  await namespace.start(label, 'nsd', ['-d', '-c', config])
}

function primary([zone, file]: readonly [string, string]): string {
  return `zone "${zone}" { type primary; file "${file}"; check-names ignore; };\n`
}

/** NSD, Knot, BIND and PowerDNS with the files of the tested server, answering. */
export async function startPeers({ namespace, zones }: Lab): Promise<void> {
  await Promise.all([
    startNsd(namespace, 'nsd', [peerAddresses.nsd], zones.subject),
    startKnot(namespace, zones.subject),
    startBind(namespace, zones.subject),
    startPowerDns(namespace, zones.subject),
  ])
  await Promise.all(
    Object.entries(peerAddresses).map(([label, address]) =>
      answers(namespace, label, address, 'example.lab'),
    ),
  )
}

async function startKnot(namespace: Namespace, zones: LabZones['subject']): Promise<void> {
  const knot = await namespace.file(
    'knot.conf',
    `server:
    listen: ${peerAddresses.knot}@53
    rundir: "${namespace.folder}"
    user: root
database:
    storage: "${namespace.folder}"
template:
  - id: default
    zonefile-sync: -1
    journal-content: none
    semantic-checks: off
zone:
${[...zones].map(([zone, file]) => `  - domain: ${zone}\n    file: "${file}"\n`).join('')}`,
  )
  await namespace.start('knot', 'knotd', ['-c', knot])
}

async function startBind(namespace: Namespace, zones: LabZones['subject']): Promise<void> {
  const bind = await namespace.file(
    'bind.conf',
    `options {
  directory "${namespace.folder}";
  pid-file "${namespace.folder}/bind.pid";
  session-keyfile "${namespace.folder}/bind.session";
  listen-on { ${peerAddresses.bind}; };
  listen-on-v6 { none; };
  recursion no;
  minimal-responses yes;
  minimal-any yes;
  allow-transfer { none; };
};
controls { };
${[...zones].map(primary).join('')}`,
  )
  await namespace.start('bind', 'named', ['-f', '-c', bind])
}

/** The backend for zone files needs the list of signed zones, and of those with NSEC3. */
async function startPowerDns(namespace: Namespace, zones: LabZones['subject']): Promise<void> {
  // PowerDNS knows only BIND's older keyword.
  const list = [...zones].map(primary).join('').replaceAll('type primary', 'type master')
  const named = await namespace.file('powerdns.zones', list)
  const known = join(namespace.folder, 'powerdns.sqlite')
  const config = `launch=bind
bind-config=${named}
bind-dnssec-db=${known}
local-address=${peerAddresses.powerdns}
socket-dir=${namespace.folder}
security-poll-suffix=
disable-syslog=yes
cache-ttl=0
dname-processing=yes
`
  await namespace.file('pdns.conf', config)
  const tool = (...words: string[]): Promise<Ran> =>
    namespace.run('pdnsutil', [`--config-dir=${namespace.folder}`, ...words])
  await tool('create-bind-db', known)
  for (const [zone, file] of zones) {
    const text = await readFile(file, 'latin1')
    if (/\sNSEC3PARAM\s/.test(text)) await tool('set-meta', zone, 'NSEC3PARAM', '1 0 0 -')
    if (/\sRRSIG\s/.test(text)) await tool('set-presigned', zone)
  }
  await namespace.start('powerdns', 'pdns_server', [
    `--config-dir=${namespace.folder}`,
    '--daemon=no',
    '--guardian=no',
  ])
}

/** Our validating resolver and four others, answering. */
export async function startResolvers({ namespace, zones }: Lab): Promise<void> {
  const at = resolverAddresses
  const unbound = await namespace.file(
    'unbound.conf',
    `server:
  interface: ${at.unbound}
  access-control: 0.0.0.0/0 allow
  username: ""
  chroot: ""
  directory: "${namespace.folder}"
  pidfile: "${namespace.folder}/unbound.pid"
  use-syslog: no
  root-hints: "${zones.hintsFile}"
  trust-anchor-file: "${zones.keyFile}"
  qname-minimisation: yes
  qname-minimisation-strict: yes
  use-caps-for-id: yes
  aggressive-nsec: yes
  harden-below-nxdomain: yes
  harden-referral-path: yes
  harden-algo-downgrade: yes
  ede: yes
remote-control:
  control-enable: no
`,
  )
  await namespace.start('unbound', 'unbound', ['-d', '-c', unbound])
  const named = await namespace.file(
    'named.conf',
    `options {
  directory "${namespace.folder}";
  pid-file "${namespace.folder}/named.pid";
  session-keyfile "${namespace.folder}/named.session";
  listen-on { ${at.named}; };
  listen-on-v6 { none; };
  query-source address ${at.named};
  allow-query { any; };
  recursion yes;
  allow-recursion { any; };
  dnssec-validation yes;
  qname-minimization strict;
  empty-zones-enable no;
};
controls { };
trust-anchors { . static-key ${zones.key.flags} "${zones.key.base64}"; };
zone "." { type hint; file "${zones.hintsFile}"; };
`,
  )
  await namespace.start('named', 'named', ['-f', '-c', named])
  const [, ...ds] = (await namespace.run('cat', [zones.dsFile])).stdout.trim().split(/\s+DS\s+/)
  const lua = await namespace.file('recursor.lua', `clearTA('.')\naddTA('.', '${ds.join('').trim()}')\n`)
  const empty = await namespace.file('recursor.conf', '')
  await namespace.start('recursor', 'pdns_recursor', [
    `--config-dir=${join(empty, '..')}`,
    '--daemon=no',
    `--socket-dir=${namespace.folder}`,
    '--setuid=',
    '--setgid=',
    `--local-address=${at.recursor}`,
    `--hint-file=${zones.hintsFile}`,
    `--lua-config-file=${lua}`,
    '--dnssec=validate',
    '--threads=1',
    '--disable-syslog',
    '--dont-query=',
    '--query-local-address=0.0.0.0,::',
    '--security-poll-suffix=',
    '--allow-from=0.0.0.0/0',
    '--write-pid=no',
    '--qname-minimization=yes',
  ])
  const kresd = await namespace.file(
    'kresd.conf',
    `net.listen('${at.kresd}', 53, { kind = 'dns' })
cache.open(10 * MB, 'lmdb://${namespace.folder}/kresd-cache')
modules.load('hints > iterate')
hints.root_file('${zones.hintsFile}')
trust_anchors.remove('.')
trust_anchors.add_file('${zones.keyFile}', true)
modules.unload('ta_update')
modules.unload('ta_signal_query')
modules.unload('priming')
modules.unload('detect_time_skew')
`,
  )
  await namespace.start('kresd', 'kresd', ['-n', '-c', kresd, namespace.folder])
  await namespace.start('ours', process.execPath, [
    inxt,
    'resolver',
    '--listen',
    `${at.ours}:53`,
    '--root-hints',
    zones.hintsFile,
    '--trust-anchor',
    zones.keyFile,
    '--page',
    'off',
    '--cache-file',
    join(namespace.folder, 'ours.cache'),
  ])
  await Promise.all(
    Object.entries(at).map(([label, address]) => answers(namespace, label, address, 'example.lab')),
  )
}
