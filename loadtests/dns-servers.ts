// The authoritative name servers that `npm run load -- dns` compares: the same zone file, one thread for UDP each, and
// rate limiting and cookies where the server has them. `inxt-2` has two threads for UDP, and runs only when named.
// Of the others, NSD speaks DNS over TLS, and none DNS over HTTPS.

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createTestCertificate } from '../base/io/testing-certificate.ts'
import { inxtPath } from '../test/harness/processes.ts'
import type { DnsTarget } from './dnsperf.ts'
import type { ServerCommand } from './server-process.ts'

export type DnsServer = ServerCommand &
  DnsTarget & {
    /** A server without DNS over TLS or HTTPS lacks these ports. */
    readonly dotPort?: number
    readonly dohPort?: number
  }

/** Answers a second to one network: limits are checked for each answer and never reached. */
const limitPerS = 1_000_000

/** An unsigned zone, and a signed one with the same names. */
const zoneNames = ['example.com', 'example.org']

/**
 * Writes two zones with `namesCount` addresses, the questions for dnsperf (`example.com.questions`), and the
 * configurations into `folder`. Signing takes a millisecond for each name, so the signed zone can be left out.
 */
export function dnsServers(
  folder: string,
  address: string,
  namesCount: number,
  hasSignedZone = true,
): DnsServer[] {
  const written = (name: string, text: string): string => {
    const file = join(folder, name)
    writeFileSync(file, text)
    return file
  }
  const names = Array.from({ length: namesCount }, (_, i) => `n${i}`)
  const hosts = names.map((name, i) => `${name} A 192.0.${(i >> 8) & 255}.${i & 255}\n`).join('')
  const soa = '@ SOA ns hostmaster 1 7200 3600 1209600 60'
  const served = hasSignedZone ? zoneNames : zoneNames.slice(0, 1)
  const files = served.map(zone => {
    written(`${zone}.questions`, names.map(name => `${name}.${zone} A\n`).join(''))
    return written(zone, `$ORIGIN ${zone}.\n$TTL 3600\n${soa}\n@ NS ns\nns A ${address}\n${hosts}`)
  })
  if (hasSignedZone) files[1] = signed(files[1]!, folder)
  const zones = served.map((name, i) => ({ name, file: files[i]! }))

  const certificate = createTestCertificate(address)
  const chainFile = written('chain.pem', certificate.chain)
  const keyFile = written('key.pem', certificate.key)
  const limits = ['responsesPerS', 'prefixResponsesPerS'].flatMap(limit => [
    '--set',
    `dns.rrl.${limit}=${limitPerS}`,
  ])
  const ours = (port: number, workers: number): string[] => [
    inxtPath,
    'serve',
    'dns',
    ...zones.map(({ name, file }) => `${name}=${file}`),
    '--dns',
    `${address}:${port}`,
    ...limits,
    '--dot',
    `${address}:${port + 10}`,
    '--doh',
    `${address}:${port + 20}`,
    '--tls-cert',
    chainFile,
    '--tls-key',
    keyFile,
    '--set',
    `dns.workers=${workers}`,
  ]
  const nsd = `server:
  ip-address: ${address}@5402
  ip-address: ${address}@5412
  tls-port: 5412
  tls-service-pem: "${chainFile}"
  tls-service-key: "${keyFile}"
  username: ""
  chroot: ""
  zonesdir: ""
  database: ""
  server-count: 1
  rrl-ratelimit: ${limitPerS}
  rrl-whitelist-ratelimit: ${limitPerS}
  answer-cookie: yes
  pidfile: "${folder}/nsd.pid"
  xfrdfile: "${folder}/nsd.xfrd"
  zonelistfile: "${folder}/nsd.zonelist"
  xfrdir: "${folder}"
remote-control:
  control-enable: no
${zones.map(({ name, file }) => `zone:\n  name: ${name}\n  zonefile: "${file}"\n`).join('')}`
  const knot = `server:
    listen: ${address}@5403
    rundir: "${folder}"
    udp-workers: 1
    tcp-workers: 1
    background-workers: 1
database:
    storage: "${folder}"
mod-rrl:
  - id: default
    rate-limit: ${limitPerS}
mod-cookies:
  - id: default
template:
  - id: default
    global-module: [mod-cookies/default, mod-rrl/default]
    zonefile-sync: -1
    journal-content: none
zone:
${zones.map(({ name, file }) => `  - domain: ${name}\n    file: "${file}"\n`).join('')}`
  const bind = written('pdns-zones', `zone "${zones[0]!.name}" { type master; file "${zones[0]!.file}"; };\n`)
  const powerdns = [
    '--no-config',
    '--daemon=no',
    '--guardian=no',
    '--disable-syslog',
    `--socket-dir=${folder}`,
    `--local-address=${address}`,
    '--local-port=5404',
    '--receiver-threads=1',
    '--distributor-threads=1',
    '--launch=bind',
    `--bind-config=${bind}`,
    '--security-poll-suffix=',
    '--setuid=',
    '--setgid=',
    '--cache-ttl=60',
    '--module-dir=/usr/lib/x86_64-linux-gnu/pdns',
  ]
  return [
    {
      name: 'inxt',
      port: 5401,
      dotPort: 5411,
      dohPort: 5421,
      address,
      command: process.execPath,
      words: ours(5401, 1),
    },
    { name: 'inxt-2', port: 5405, address, command: process.execPath, words: ours(5405, 2) },
    {
      name: 'NSD',
      port: 5402,
      dotPort: 5412,
      address,
      command: 'nsd',
      words: ['-d', '-c', written('nsd.conf', nsd)],
    },
    { name: 'Knot', port: 5403, address, command: 'knotd', words: ['-c', written('knot.conf', knot)] },
    { name: 'PowerDNS', port: 5404, address, command: 'pdns_server', words: powerdns },
  ]
}

/** Signs a zone by `inxt domain zone sign`. */
function signed(file: string, folder: string): string {
  const out = `${file}.signed`
  const words = [
    'domain',
    'zone',
    'sign',
    file,
    '--zone',
    basename(file),
    '--keys',
    join(folder, 'keys'),
    '--out',
    out,
  ]
  execFileSync(process.execPath, [inxtPath, ...words], { stdio: ['ignore', 'ignore', 'inherit'] })
  return out
}
