// What a network meets on the Internet, on a test bed: NSD with the root and example.org, unbound, and the certificate
// authority Pebble, which resolves through unbound.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { digShort } from '../e2e/tools.ts'
import { ran, until } from '../harness/processes.ts'
import type { Testbed } from './testbed.ts'

export interface OutsideWorld {
  /** Addresses of the root server and of unbound. */
  readonly root: string
  readonly resolver: string
  readonly directoryUrl: string
  /** PEM certificate that verifies Pebble's own endpoint. */
  readonly authorityFile: string
  /** PEM certificate that verifies those that Pebble issues. */
  readonly issuer: string
  /** Starts another unbound, and returns its address. */
  addResolver(machine: number): Promise<string>
  /** Resolves when NSD serves example.org with these lines of a zone file. */
  setRecords(records: Iterable<string>): Promise<void>
  /** Pebble answers nothing until the returned function is called. */
  suspendAuthority(): () => void
}

/** unbound runs on the given machine with the further settings, and the others at the hub. All end with the bed. */
export async function openOutsideWorld(
  bed: Testbed,
  machine: number,
  folder: string,
  unboundSettings: readonly string[] = [],
): Promise<OutsideWorld> {
  const { hub } = bed
  const file = async (name: string, text: string): Promise<string> => {
    await writeFile(join(folder, name), text)
    return join(folder, name)
  }
  const start = async (program: string, ...words: string[]) => {
    const child = spawn(program, words, { env: { ...process.env, PEBBLE_VA_NOSLEEP: '1' }, stdio: 'ignore' })
    await bed.own(child.pid!)
    return child
  }
  let serial = 1
  const soa = (): string =>
    `@ 1 SOA ns.example.org. ops.example.org. ${serial} 1 1 1 1\n@ NS ns.example.org.\n`
  const glue = `ns.example.org. A ${hub}\n`
  await file('root.zone', `${soa()}example.org. NS ns.example.org.\n${glue}`)
  await file('example.zone', soa() + glue)
  const unused = ['pidfile', 'username', 'database', 'xfrdfile', 'zonelistfile'].map(name => `${name}: ""`)
  const zones = 'zone:\nname: "."\nzonefile: root.zone\nzone:\nname: example.org\nzonefile: example.zone'
  const folders = `zonesdir: ${folder}\nxfrdir: ${folder}`
  const nsdSettings = ['server:', `ip-address: ${hub}`, folders, 'rrl-ratelimit: 0', ...unused].join('\n')
  const nsd = await start(
    'nsd',
    '-d',
    '-c',
    await file('nsd.conf', `${nsdSettings}\nremote-control:\ncontrol-enable: no\n${zones}\n`),
  )
  const hints = await file('root.hints', `. 3600 NS ns.example.org.\n${glue}`)
  const addResolver = async (at: number): Promise<string> => {
    const unbound = [
      `server:\ninterface: ${bed.address(at)}\naccess-control: 0.0.0.0/0 allow\nroot-hints: ${hints}\ndo-ip6: no`,
      'module-config: iterator\nusername: ""\nchroot: ""\npidfile: ""\nuse-syslog: no',
      ...unboundSettings,
      '',
    ]
    await start(
      ...(bed.inside(at) as [string]),
      'unbound',
      '-d',
      '-c',
      await file(`unbound-${at}.conf`, unbound.join('\n')),
    )
    return bed.address(at)
  }
  const resolver = await addResolver(machine)

  const [certificate, privateKey] = [join(folder, 'pebble.crt'), join(folder, 'pebble.key')]
  const subject = ['-subj', '/CN=pebble', '-addext', `subjectAltName=IP:${hub}`]
  const kind = ['-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2']
  assert.equal(
    (await ran('openssl', ['req', ...kind, ...subject, '-keyout', privateKey, '-out', certificate])).code,
    0,
  )
  const addresses = { listenAddress: `${hub}:14000`, managementListenAddress: `${hub}:15000` }
  const pebble = { ...addresses, certificate, privateKey, httpPort: 80, tlsPort: 443 }
  const authority = await start(
    'pebble',
    '-config',
    await file('pebble.json', JSON.stringify({ pebble })),
    '-dnsserver',
    `${resolver}:53`,
  )
  const issuer = await until('pebble answers', 60_000, async () => {
    const { stdout } = await ran('curl', ['-sf', '--cacert', certificate, `https://${hub}:15000/roots/0`])
    return stdout || undefined
  })
  const isServed = (): Promise<true> =>
    until('NSD serves the zone', 60_000, async () => {
      const [answer] = await digShort(hub, 53, 'example.org', 'SOA')
      return answer?.includes(`ops.example.org. ${serial} `) || undefined
    })
  await isServed()
  return {
    root: hub,
    resolver,
    directoryUrl: `https://${hub}:14000/dir`,
    authorityFile: certificate,
    issuer,
    addResolver,
    async setRecords(records) {
      serial++
      await file('example.zone', `${soa()}${glue}${[...records].join('\n')}\n`)
      nsd.kill('SIGHUP')
      await isServed()
    },
    suspendAuthority() {
      authority.kill('SIGSTOP')
      return () => void authority.kill('SIGCONT')
    },
  }
}
