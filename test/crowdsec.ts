// `npm run test:long -- crowdsec`: docs/publishing/crowdsec.md word for word, with Debian's CrowdSec. It needs root.
//
// The package registers at CrowdSec's servers and starts a service. So it is installed in a network without a route
// out, on overlays of the system's folders that end with this process.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, readlinkSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import type { SiteRules } from '../client/rules/site-rules.ts'
import { startTeamNetwork } from './e2e/team-network.ts'
import { inxtPath, outputOf, projectRoot, ran, startProcess, until } from './harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate, withRegistries } from './private-network.ts'
import { searchPath } from './tools.ts'

enterPrivateNetwork()

const page = readFileSync(join(projectRoot, 'docs/publishing/crowdsec.md'), 'utf8')
const blocks = [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(([, lines]) => lines!)
const [visitor, scanner, crawler] = ['198.51.100.1', '198.51.100.7', '203.0.113.9']

const install = `mount -t tmpfs tmpfs /run
for folder in etc usr var; do
  mkdir /run/$folder /run/$folder-work
  mount -t overlay overlay -o lowerdir=/$folder,upperdir=/run/$folder,workdir=/run/$folder-work /$folder
done
mkdir -p /etc/crowdsec /etc/cron.d /etc/logrotate.d
echo '# no thanks' > /etc/crowdsec/online_api_credentials.yaml
dpkg -i crowdsec_*.deb
# By default it reads the journal, and ends without one.
: > /etc/crowdsec/acquis.yaml
rm -f /usr/local/bin/inxt
printf '#!/bin/sh\\nexec "%s" "%s" "$@"\\n' '${process.execPath}' '${inxtPath}' > /usr/local/bin/inxt
chmod +x /usr/local/bin/inxt
for address in ${visitor} ${scanner} ${crawler}; do ip address add $address/32 dev lo; done`

test('CrowdSec bans attackers at the edge, and nobody else', async () => {
  const hasOwnMounts = readlinkSync('/proc/self/ns/mnt') !== readlinkSync(`/proc/${process.ppid}/ns/mnt`)
  assert.ok(hasOwnMounts && isNetworkPrivate(), 'the suite has namespaces of its own')
  await using stack = new AsyncDisposableStack()
  const network = await startTeamNetwork(1, stack)
  const { folder } = network
  const { address, httpPort } = network.edges[0]!
  const home = join(folder, 'root')
  const env = {
    HOME: home,
    XDG_CONFIG_HOME: home,
    XDG_CACHE_HOME: home,
    PATH: `/usr/local/bin:${searchPath}`,
  }
  const shell = (lines: string): [string, ...string[]] => [
    'env',
    `--chdir=${folder}`,
    ...Object.entries(env).map(entry => entry.join('=')),
    'bash',
    '-ec',
    lines,
  ]
  async function type(lines: string): Promise<string> {
    const [program, ...args] = shell(lines)
    return outputOf(await ran(program, args), lines)
  }
  const statusFor = (client: string, path = '/', agent = 'Mozilla/5.0'): Promise<string> =>
    type(
      `curl -sg -o /dev/null -w '%{http_code}' --noproxy '*' --interface ${client} -A '${agent}' ` +
        `-H 'Host: mysite.${network.suffix}' 'http://${address}:${httpPort}${path}'`,
    )
  const statuses = () => Promise.all([visitor, scanner, crawler].map(client => statusFor(client)))
  const rules = async () => (JSON.parse(await type('inxt rule list mysite --json')) as SiteRules).rules

  execFileSync(...withRegistries('apt-get', ['-qq', 'download', 'crowdsec']), { cwd: folder, stdio: 'pipe' })
  await mkdir(home)
  await type(install)
  await mkdir(join(folder, 'site'))
  await writeFile(join(folder, 'site/index.html'), 'Welcome')
  await type(`inxt network join ${network.invitation} --as guard\ninxt publish site mysite --yes`)
  await type('inxt rule add mysite block --path /own')

  await type(blocks.shift()!)
  stack.use(startProcess(['crowdsec']))
  await until('CrowdSec answers', 120_000, () => type('cscli lapi status'))
  await type(blocks.shift()!)
  const jobs = readFileSync('/etc/cron.d/inxt-crowdsec', 'utf8').matchAll(/^(?:\* ){5}root (.*)$/gm)
  const [follow, apply] = [...jobs].map(([, line]) => line!) as [string, string]
  // Without this option, the command would outlive `flock`.
  await stack
    .use(startProcess(shell(`exec ${follow.replace('flock', 'flock --no-fork')}`)))
    .printed(/Following/)
  await type(apply)
  assert.equal((await rules()).length, 1)

  const banned = (client: string) =>
    until(`${client} is banned`, 120_000, async () =>
      (await type('cscli decisions list -o raw')).includes(`Ip:${client},`) ? true : undefined,
    )
  await until('CrowdSec reads the log', 120_000, async () => {
    await statusFor(visitor)
    return /inxt\/requests/.exec(await type('cscli metrics'))?.[0]
  })
  // The user agent tries to put the blame on the visitor.
  for (const file of [
    '.env',
    '.git',
    'dump.sql',
    '.bashrc',
    '.bash_history',
    'db.sql.gz',
    'old.sql.zip',
    'a.sql',
    'b.sql',
  ])
    await statusFor(scanner, `/${file}`, `","client":"${visitor}`)
  await banned(scanner)
  await type(apply)
  assert.deepEqual(await statuses(), ['200', '403', '200'])

  for (const path of ['/a', '/b', '/c']) await statusFor(crawler, path, 'Nikto/2.5')
  await banned(crawler)
  await type(apply)
  const before = await rules()
  await type(apply)
  assert.deepEqual([await statuses(), await rules(), before.length], [['200', '403', '403'], before, 3])

  assert.match(await type(blocks.shift()!), /http-sensitive-files/)
  await type(apply)
  assert.deepEqual(await statuses(), ['200', '200', '403'])
  const expiring = (await rules()).map(({ rule }) => rule.expiresAt !== undefined)
  assert.deepEqual([expiring, blocks], [[false, true], []])
})
