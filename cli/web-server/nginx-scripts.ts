// The shell scripts that put an edge behind nginx, or in front of it. The operator reads and runs them.

import { dirname, join } from 'node:path'
import { quote } from 'shlex'
import { Fault } from '../../base/fault.ts'
import { service } from '../../client/server/usual-paths.ts'
import { behind, originAddress } from '../../config/web-server.ts'
import { checkSetUp } from './check-set-up.ts'
import { undoing } from './nginx-backup.ts'
import type { Directive, Listen, NginxSetup, NginxSite } from './nginx-sites.ts'
import { type EdgeBehind, type Script, writing } from './script.ts'

const ownName = 'zz-inxt.conf'
const isOwn = ({ file }: NginxSite | Directive): boolean => file.endsWith(`/${ownName}`)
const isWildcard = ({ address }: Listen): boolean => address === '*' || address === '[::]'
const isStandard = ({ port }: Listen): boolean => port === 80 || port === 443
const hasTls = ({ listens }: NginxSite): boolean =>
  listens.some(({ port }) => port === 443 || port === behind.sidePort)

/** Fault config/invalid for sites that the script would break or expose. */
export function behindNginx(setup: NginxSetup, edge: EdgeBehind): Script {
  const sites = publicSites(setup, ({ address, port }) => port === 80 && /^(127\.|\[::1\])/.test(address))
  const streamFile = join(dirname(setup.mainFile), 'inxt.stream')
  const siteFile = join(setup.siteFolder, ownName)
  const foreignStream = setup.streamFiles.find(file => file !== streamFile)
  if (foreignStream !== undefined) throw unusual(`${foreignStream} has a block \`stream\` already`)
  const include = quote(`include ${streamFile};`)
  const mainFile = quote(setup.mainFile)
  const steps = [
    writing(siteFile, httpConfiguration(sites, edge)),
    ...(edge.tlsPort === 0
      ? []
      : [
          '# The sites with HTTPS move to a local port. They keep their certificates.',
          ...moving(
            sites,
            { 443: `${behind.address}:${behind.sidePort} proxy_protocol` },
            ' port_in_redirect off;',
          ),
          writing(streamFile, streamConfiguration(sites, edge)),
          `grep -qxF ${include} ${mainFile} || printf '\\n%s\\n' ${include} >>${mainFile}`,
        ]),
  ]
  const edited = wildcardListens(sites, [443]).map(({ file }) => file)
  return {
    text: `# Makes nginx pass every host that is not its own to the edge. Run it with \`sudo sh FILE\`.
${undoing({ mainFile: setup.mainFile, edited, added: [siteFile, streamFile], movesPorts: false })}

${steps.join('\n')}

nginx -t || { echo 'If "stream" is unknown, install libnginx-mod-stream.' >&2; exit 1; }
systemctl reload-or-restart nginx
trap - EXIT
echo 'nginx passes all other hosts on to the edge.'`,
    warnings: namelessSites(sites),
  }
}

function httpConfiguration(sites: readonly NginxSite[], { httpPort, hasIpv6, suffix }: EdgeBehind): string {
  return `set_real_ip_from ${behind.source};
real_ip_header proxy_protocol;

server {
    listen 80;${hasIpv6 ? '\n    listen [::]:80;' : ''}
    server_name ${[...suffixPatterns(sites, suffix), '~.'].join(' ')};
    client_max_body_size 0;
    large_client_header_buffers 4 64k;
    underscores_in_headers on;
    gzip off;
    location / {
        proxy_pass http://${behind.address}:${httpPort};
        proxy_bind ${behind.source};
        proxy_http_version 1.1;
        proxy_set_header Host $http_host;
        proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection $http_connection;
        proxy_set_header X-Forwarded-For $remote_addr;
        proxy_set_header X-Forwarded-Proto http;
        proxy_cache off;
        proxy_buffering off;
        proxy_request_buffering off;
        proxy_buffer_size 64k;
        proxy_buffers 4 64k;
        proxy_read_timeout 1h;
        proxy_ignore_headers X-Accel-Redirect X-Accel-Buffering;
    }
}`
}

function streamConfiguration(sites: readonly NginxSite[], { tlsPort, hasIpv6, suffix }: EdgeBehind): string {
  const names = sites.filter(hasTls).flatMap(({ names }) => names)
  const plain = names.flatMap(name => {
    if (name.startsWith('~')) return `"${name.replaceAll(/(?<!\\)"/g, '\\"')}"`
    return name.startsWith('.') ? [name.slice(1).toLowerCase(), `*${name.toLowerCase()}`] : name.toLowerCase()
  })
  const ports = new Map([
    ...plain.map(name => [name, behind.sidePort] as const),
    ...[...suffixPatterns(sites, suffix), 'default'].map(name => [name, tlsPort] as const),
  ])
  return `stream {
    map_hash_bucket_size 512;
    map $ssl_preread_server_name $inxt_target {
        hostnames;
${Array.from(ports, ([name, port]) => `        ${name} ${behind.address}:${port};`).join('\n')}
    }
    server {
        listen 443;${hasIpv6 ? '\n        listen [::]:443;' : ''}
        ssl_preread on;
        proxy_pass $inxt_target;
        proxy_bind ${behind.source};
        proxy_protocol on;
        proxy_timeout 1h;
    }
}`
}

/** A site such as *.example.org would otherwise get the hosts below cdn.example.org. */
function suffixPatterns(sites: readonly NginxSite[], suffix: string | undefined): string[] {
  const hasPatterns = sites.some(({ names }) => names.some(name => /^[.~]|\*/.test(name)))
  return hasPatterns && suffix !== undefined ? [suffix, `*.${suffix}`] : []
}

/**
 * `findAuthorities` returns the root certificates that the edge needs for hosts with HTTPS. Fault config/invalid for
 * sites that the script would break or expose.
 */
export async function inFrontOfNginx(
  setup: NginxSetup,
  findAuthorities: (hosts: readonly string[]) => Promise<ReadonlyMap<string, string>>,
  setUp: readonly string[] = [],
): Promise<Script> {
  const sites = publicSites(setup, ({ address }) => /^(127\.|\[::1\])/.test(address))
  if (setup.streamFiles.some(file => file.endsWith('/inxt.stream')))
    throw unusual('the edge is behind nginx already')
  const names = new Set(sites.flatMap(({ names }) => names.map(name => name.toLowerCase())))
  const patterns = [...names].filter(name => /^[.~]|\*|^[\d.]+$/.test(name))
  if (patterns.length > 0)
    throw unusual(`an edge needs each host by its name, and nginx has ${patterns.join(', ')}`)
  refuseDirectives(sites, restrictsAccess, 'which the cache of the edge or its publishers would bypass')
  const secure = new Set(sites.filter(hasTls).flatMap(({ names }) => names.map(name => name.toLowerCase())))
  const siteFile = join(setup.siteFolder, ownName)
  const labelOf = (host: string): string =>
    host
      .replaceAll(/[^a-z0-9]+/g, '-')
      .slice(-63)
      .replace(/^-/, '')
  // The claim of a domain includes its www.
  const hosts = [...names].filter(name => {
    const domain = name.replace(/^www\./, '')
    return domain === name || !names.has(domain) || secure.has(domain) !== secure.has(name)
  })
  for (const [label, sharing] of Map.groupBy(hosts, labelOf))
    if (sharing.length > 1) throw unusual(`${sharing.join(' and ')} would both be the site ${label}`)
  await checkSetUp(setUp, secure.size > 0)
  const moves = moving(sites, { 80: `${originAddress}:80`, 443: `${originAddress}:443` })
  const authorities = await findAuthorities(hosts.filter(host => secure.has(host)))
  // Root may have selected another network. The output would advise on name servers, which these hosts do not need.
  const own = `--data ${service.data} --yes >/dev/null`
  const forwarding = hosts.flatMap(host => {
    const origin = secure.has(host)
      ? `https://${originAddress} --tls-name ${host}`
      : `http://${originAddress}`
    const root = authorities.get(host)
    const trust = root === undefined ? '' : ` --ca /dev/stdin <<'END'\n${root}\nEND`
    return [
      `echo 'Forwarding ${host} to nginx.'`,
      // Other edges would take part in a health check, and cannot reach the origin.
      `inxt proxy ${labelOf(host)} ${origin} --check none ${own}${trust}`,
      `inxt domain claim ${host} ${labelOf(host)} ${own}`,
    ]
  })
  const urls = Array.from(names, name => `${secure.has(name) ? 'https' : 'http'}://${name}/`)
  const edited = wildcardListens(sites, [80, 443]).map(({ file }) => file)
  return {
    text: `# Moves nginx to ${originAddress}, sets up the edge, and forwards the hosts of nginx to it.
# Run it with the command of the set-up, such as \`sudo sh FILE inxt network create --domain cdn.example.org\`.
test $# -gt 0 || { echo 'Add the command that sets up the edge.' >&2; exit 1; }
for tool in curl ss; do
  command -v $tool >/dev/null || { echo 'Install curl and iproute2 first.' >&2; exit 1; }
done
inxt edge in-front-of nginx -- "$@" >/dev/null || exit 1

${visiting(urls)}
before=$(visit ${originAddress})

${undoing({ mainFile: setup.mainFile, edited, added: [siteFile], movesPorts: true })}

${moves.join('\n')}
${writing(siteFile, `set_real_ip_from 127.0.0.1;\nreal_ip_header X-Real-IP;`)}
nginx -t
systemctl restart nginx

"$@" --in-front

${forwarding.join('\n')}

${comparing}
trap - EXIT
echo 'The edge is in front of nginx, and the start page of each site answers as before.'`,
    warnings: namelessSites(sites),
  }
}

/** The query of a redirect may differ at each visit. The edge answers 502 where nginx closes the connection. */
function visiting(urls: readonly string[]): string {
  return `# Prints how each site answers at an address.
visit() {
  for url in ${urls.join(' ')}; do
    curl -q -s -m 20 -o /dev/null --noproxy '*' --connect-to "::$1:" -w "$url %{http_code} %{redirect_url}\\n" "$url" ||
      true
  done | sed -E 's/[?;].*//; s/ (000|502) $/ fails/'
}`
}

const comparing = `echo 'Waiting until the edge has its certificates, and each site answers as before.'
edge=$(ss -4Hltn 'sport = :80 and not src 127.0.0.0/8' | awk '{ sub(/:80$/, "", $4); print $4; exit }')
deadline=$(($(date +%s) + 180))
until after=$(visit "\${edge:?nothing listens at port 80}") && test "$after" = "$before"; do
  if test "$(date +%s)" -ge $deadline; then
    printf 'Before, the sites answered:\\n%s\\nThrough the edge:\\n%s\\n' "$before" "$after" >&2
    echo 'HTTPS also fails if this machine does not trust the authority of the edge.' >&2
    echo 'The edge stops now, and keeps its data. See \`journalctl -u inxt-edge\`, or put it behind nginx.' >&2
    exit 1
  fi
  sleep 3
done`

/** Returns the sites that visitors reach. `mayStay` accepts listeners at single addresses. */
function publicSites({ sites }: NginxSetup, mayStay: (listen: Listen) => boolean): NginxSite[] {
  const own = sites.filter(site => !isOwn(site))
  for (const { listens } of own)
    for (const listen of listens.filter(isStandard)) {
      const { file, address, port, options } = listen
      if (address === originAddress) throw unusual(`${file} is behind an edge already`)
      if (options.includes('proxy_protocol'))
        throw unusual(`${file} expects the PROXY protocol at port ${port}`)
      const isAlone = !listens.some(other => other.address === '*' && other.port === port)
      if (address === '[::]' ? isAlone : address !== '*' && !mayStay(listen))
        throw unusual(`${file} listens only at ${address}:${port}`)
    }
  const isPublic = (listen: Listen): boolean =>
    (isStandard(listen) && isWildcard(listen)) || listen.port === behind.sidePort
  const reached = own.filter(({ listens }) => listens.some(isPublic))
  refuseDirectives(reached, setsRealIp, 'so its visitors would seem to come from this machine')
  return reached
}

/** The directives of a site replace those that the script adds for all sites. */
function setsRealIp([name]: readonly string[]): boolean {
  return name === 'set_real_ip_from' || name === 'real_ip_header'
}

function restrictsAccess([name = '', value = '']: readonly string[]): boolean {
  return ['allow', 'auth_request', 'ssl_verify_client'].includes(name) && !['all', 'off'].includes(value)
}

function refuseDirectives(
  sites: readonly NginxSite[],
  isRefused: (words: readonly string[]) => boolean,
  reason: string,
): void {
  const found = sites.flatMap(({ directives }) => directives).find(one => !isOwn(one) && isRefused(one.words))
  if (found !== undefined) throw unusual(`${found.file} has \`${found.words[0]}\`, ${reason}`)
}

function unusual(what: string): Fault {
  return new Fault('config/invalid', what, {
    meaning: 'The script is only for usual sites, and could break or expose this one. Nothing was changed.',
    hint: 'Change that, choose the other way, or configure nginx by hand (docs/operating/web-servers.md).',
  })
}

function namelessSites(sites: readonly NginxSite[]): string[] {
  const files = new Set(sites.filter(({ names }) => names.length === 0).map(({ file }) => file))
  return Array.from(
    files,
    file =>
      `a site in ${file} has no host in server_name, so it will get no visitors; a default page needs none`,
  )
}

function wildcardListens(sites: readonly NginxSite[], ports: readonly number[]): Listen[] {
  return sites.flatMap(({ listens }) => listens).filter(one => isWildcard(one) && ports.includes(one.port))
}

/** Returns the command that moves the listeners of these ports to new addresses, which also serve IPv6 visitors. */
function moving(
  sites: readonly NginxSite[],
  places: Readonly<Record<number, string>>,
  addition = '',
): string[] {
  const listens = wildcardListens(sites, Object.keys(places).map(Number))
  if (listens.length === 0) return []
  // sed would miss these. `nginx -t` and a reload would report no error, and nginx could never start again.
  for (const { file, port, lines } of listens)
    if (!/\blisten\s+[^"'\s]/.test(lines) || /\n|\squic\b/.test(lines))
      throw unusual(`${file} needs its \`listen\` for port ${port} on a line of its own, without quotes`)
  const edits = Object.entries(places).flatMap(([port, place]) => [
    `s/\\blisten\\s+\\[::\\]:${port}\\b[^;]*;//g`,
    `s/\\blisten\\s+(\\*:|0\\.0\\.0\\.0:)?${port}(\\s[^;]*)?;/listen ${place}\\2;${addition}/g`,
  ])
  const files = [...new Set(listens.map(({ file }) => file))].map(quote)
  const words = [...edits.map(edit => `-e '/\\squic\\b/!${edit}'`), ...files]
  return [['sed -i -E --follow-symlinks', ...words].join(' \\\n  ')]
}
