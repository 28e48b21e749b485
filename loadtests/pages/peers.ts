// nginx, Caddy and H2O as a careful operator runs them: with TLS 1.3, precompressed text and a short send queue.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { outputOf, ran, startProcess, until } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import { nginxArgs } from '../http-servers.ts'
import { hostOf, machineOf, type PeerName, type Setup, setTcpOption, suffix } from './machines.ts'
import { compressedTexts, type Files, sites, writeFiles } from './sites.ts'

const commands: Record<PeerName, (folder: string) => string[]> = {
  nginx,
  caddy: folder => caddy(folder, 'caddy', 'h1 h2'),
  'caddy-h3': folder => caddy(folder, 'caddy-h3', 'h1 h2 h3'),
  h2o,
}

export function copyToPeers({ folder }: Setup, site: string, files: Files): void {
  const compressed = compressedTexts(files).map(({ file, bytes }) => [`${file}.br`, bytes])
  writeFiles(join(folder, 'www', site), { ...files, ...Object.fromEntries(compressed) })
}

/** `authority` is the folder of the edge's certificate authority, which also signs for the peers. */
export async function startPeers(
  { bed, folder, stack }: Setup,
  names: readonly PeerName[],
  authority: string,
): Promise<void> {
  const request = [
    ...'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2'.split(' '),
    ...['-subj', `/CN=${suffix}`, '-addext', `subjectAltName=DNS:*.${suffix}`],
    ...['-addext', 'basicConstraints=CA:FALSE', '-keyout', 'peers.key', '-out', 'peers.pem'],
    ...['-CA', join(authority, 'local-authority.pem'), '-CAkey', join(authority, 'local-authority.key')],
  ]
  outputOf(await ran('openssl', request, { cwd: folder }))
  for (const name of names) {
    setTcpOption(bed, name, 'tcp_notsent_lowat', 16_384)
    const machine = machineOf(name)
    const peer = stack.use(
      startProcess([...bed.inside(machine), ...commands[name](folder)], { stopSignal: 'SIGKILL' }),
    )
    const target = { address: bed.address(machine), host: hostOf('shop', name) }
    await until(`${name} answers`, 30_000, () =>
      loadPage({ ...target, scheme: 'https', rejectUnauthorized: false }),
    ).catch(cause => {
      throw new Error(`${name} did not start:\n${peer.output()}`, { cause })
    })
  }
}

function nginx(folder: string): string[] {
  const server = `include /etc/nginx/mime.types; brotli_static on;
    ssl_certificate ${folder}/peers.pem; ssl_certificate_key ${folder}/peers.key;
    ssl_protocols TLSv1.3; ssl_buffer_size 4k;
    server { listen 443 ssl http2; server_name ~^(?<site>[a-z]+)-; root ${folder}/www/$site; }`
  return ['nginx', ...nginxArgs(folder, 'peer', server)]
}

function caddy(folder: string, name: PeerName, protocols: string): string[] {
  const file = join(folder, `${name}.conf`)
  const options = `{
    admin off
    auto_https off
    persist_config off
    servers {
      protocols ${protocols}
    }
  }`
  const hosts = Object.keys(sites).map(
    site => `https://${hostOf(site, name)} {
      tls ${folder}/peers.pem ${folder}/peers.key
      root * ${folder}/www/${site}
      file_server {
        precompressed br
      }
    }`,
  )
  writeFileSync(file, [options, ...hosts].join('\n'))
  return [
    'env',
    `XDG_DATA_HOME=${join(folder, name)}`,
    'caddy',
    'run',
    '--adapter',
    'caddyfile',
    '--config',
    file,
  ]
}

function h2o(folder: string): string[] {
  const file = join(folder, 'h2o.conf')
  const ssl = {
    'certificate-file': `${folder}/peers.pem`,
    'key-file': `${folder}/peers.key`,
    'ocsp-update-interval': 0,
  }
  const hosts = Object.keys(sites).map(site => [
    hostOf(site, 'h2o'),
    { paths: { '/': { 'file.dir': `${folder}/www/${site}` } } },
  ])
  // Only root can read the temporary folder.
  const options = { user: 'root', listen: { port: 443, ssl }, 'file.send-compressed': 'ON' }
  writeFileSync(file, JSON.stringify({ ...options, hosts: Object.fromEntries(hosts) }))
  return ['h2o', '--conf', file]
}
