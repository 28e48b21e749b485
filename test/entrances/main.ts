// An application in real containers on a private network of two edges, of which one is a machine: its hosts, its
// folders, its limits, and the mail that it sends. It needs root.

import assert from 'node:assert/strict'
import { copyFile, mkdir, mkdtempDisposable, readFile, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, test } from 'node:test'
import type { DeployedApplication } from '../../features/containers/client/deploy-application.ts'
import { copyProgram, packImage } from '../e2e/container-image.ts'
import { startTeamNetwork } from '../e2e/team-network.ts'
import { processesNaming, type Ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { mailAddresses, mailHost, openOutsideServers } from './outside-servers.ts'

enterPrivateNetwork()
const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const outside = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-entrances-'))).path
const mails = await openOutsideServers(outside, stack)
const machine = ['hosting.run=on', `origin.privateNetworks=${mailAddresses.allowed}/32`]
const { folder, edges, suffix, invitation, run, json } = await startTeamNetwork(2, stack, [machine])

async function write(files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), text, { mode: 0o755 })
  }
}

const service = 'image: "docker-archive:./web.tar", stop_signal: SIGKILL'
const composeWith = (options: string): string => `
services:
  web: { ${service}, ports: [8000], environment: [WHO=web], volumes: [./uploads:/uploads, ./data:/data] }
  api: { ${service}, ports: [8000], environment: [WHO=api], mem_limit: 32m }
x-inxt: { ${options} }`

await write({
  'root/www/cgi-bin/who': `#!/bin/sh
printf 'Content-Type: text/plain\\r\\nCache-Control: no-store\\r\\n\\r\\n'
printf '%s' "$WHO $HTTP_HOST $HTTP_X_FORWARDED_PROTO"`,
  'root/bin/send': `#!/bin/sh
printf 'Subject: to %s\\r\\n\\r\\nHello\\r\\n' $1 | curl -sS -m 30 --ssl-reqd --cacert /mail.pem -T - \\
  --mail-from shop@example.org --mail-rcpt ada@example.org --connect-to ::$1: smtp://${mailHost}:587`,
  'uploads/first.txt': 'from the folder\n',
  'data/.gitkeep': '',
  'site/_redirects': '/cgi-bin/* app:shop\n',
  '_proxy.json': '{ "access": [{ "path": "/closed/*", "allow": "192.0.2.0/24" }] }',
})
const root = join(folder, 'root')
await copyFile('/bin/busybox', join(root, 'bin', 'busybox'))
for (const name of ['httpd', 'sh', 'cat', 'touch']) await symlink('busybox', join(root, 'bin', name))
await copyProgram('/usr/bin/curl', 'curl', root)
await copyFile(join(outside, 'mail.pem'), join(root, 'mail.pem'))
await packImage(root, join(folder, 'image'), join(folder, 'web.tar'), {
  Env: ['PATH=/bin'],
  Cmd: ['httpd', '-f', '-p', '8000', '-h', '/www'],
})
await json('ada', `network join ${invitation}`)
await until('the machine is offered', 120_000, async () => (await json<unknown[]>('ada', 'machines'))[0])
// The runtime removes the containers after its edge has ended.
stack.defer(async () => {
  await run('ada', 'app remove shop --yes')
  await until('the containers have ended', 60_000, async () => {
    return (await processesNaming(join(folder, 'edge1', 'hosting', 'store'))).length === 0 || undefined
  })
  await until('the volumes are unmounted', 60_000, async () => {
    const mounts = await readFile('/proc/self/mountinfo', 'utf8')
    return !mounts.includes(join(folder, 'edge1', 'hosting', 'volumes')) || undefined
  })
})

const options = 'callers: [front, shop-api], entrances: { api: api }, folders: { ./uploads: volume }'
const exec = (line: string) => run('ada', `app exec shop -- ${line}`)

/** Runs the first command of a section, and compares its output, or its error if it fails. */
async function follow(page: string, section: string): Promise<Ran> {
  const [step] = await stepsIn(page, section)
  const result = await run('ada', step!.command.replace('inxt ', ''))
  const printed = (result.code === 0 ? result.stdout : result.stderr)
    .replaceAll(edges[0]!.address, '203.0.113.1')
    .replaceAll(`${suffix}:${edges[0]!.httpPort}`, 'cdn.example.org')
    .replaceAll('http://', 'https://')
  assertOutput(step!, printed)
  return result
}

test('the machine is listed as in the guide', async () => {
  await follow('features/container-hosts.md', 'Check the capacity')
})

test('deploy names its choices and limits, and refuses to lose what a service writes', async () => {
  await write({ 'compose.yaml': composeWith('') })
  const refused = await follow('features/compose.md', 'Files and folders')
  assert.match(refused.stderr, /visitors reach web:8000, and not api:8000.*it can write to .\/uploads.*:ro/s)
  await write({ 'compose.yaml': composeWith(options) })
  const { entrances, notes } = await json<DeployedApplication>('ada', 'app deploy compose.yaml shop')
  assert.deepEqual(
    entrances.map(({ service, url }) => `${service} ${new URL(url).hostname}`),
    [`web shop.${suffix}`, `api shop-api.${suffix}`],
  )
  assert.deepEqual(notes.slice(0, 2), [
    'web: no limit of its own for memory or CPU',
    'api: at most 32 MiB of memory',
  ])
  await until('the status is that of the guide', 60_000, () =>
    follow('features/containers.md', 'Check an application'),
  )
})

test('each ingress gets the host and scheme of the visitor, at every edge and behind a site', async () => {
  await json('ada', 'publish site front')
  for (const edge of edges) {
    for (const [site, who] of Object.entries({ shop: 'web', 'shop-api': 'api', front: 'web' })) {
      const { body } = await fetchSite(edge, `${site}.${suffix}`, '/cgi-bin/who')
      assert.equal(`${body}`, `${who} ${site}.${suffix}:${edge.httpPort} http`)
    }
    assert.equal((await fetchSite(edge, `shop.${suffix}`, '/closed/a')).status, 403)
  }
})

test('a volume begins with its folder, and keeps what was written', async () => {
  assert.equal((await exec('cat /uploads/first.txt')).stdout, 'from the folder\n')
  assert.equal((await exec('touch /uploads/new /data/new')).code, 0)
  await write({ 'compose.yaml': composeWith(options).replace('WHO=web', 'WHO=next') })
  await follow('features/compose.md', 'Ingresses')
  assert.match(`${(await fetchSite(edges[0]!, `shop.${suffix}`, '/cgi-bin/who')).body}`, /^next /)
  assert.equal((await exec('cat /uploads/new /data/new')).code, 0)
})

test('a rule for some paths of the main site closes no further ingress', async () => {
  await write({ 'compose.yaml': composeWith(options.replace(', shop-api', '')) })
  const { warnings } = await json<DeployedApplication>('ada', 'app deploy compose.yaml shop')
  assert.match(warnings.join(), /shop-api lacks the rules of shop/)
  assert.equal((await fetchSite(edges[0]!, `shop-api.${suffix}`, '/cgi-bin/who')).status, 200)
})

test('an ingress never replaces another site', async () => {
  await json('ada', 'publish site shop-docs')
  await write({ 'other.yaml': composeWith(options.replace('api: api', 'docs: api')) })
  assert.match(
    (await run('ada', 'app deploy other.yaml shop')).stderr,
    /the name shop-docs has other content/,
  )
})

test('a container sends mail with STARTTLS, by name and by an allowed private address', async () => {
  for (const to of [mailHost, mailAddresses.allowed]) {
    const { code, stderr } = await exec(`send ${to}`)
    assert.equal(code, 0, stderr)
    assert.match(mails.pop() ?? '', new RegExp(`^Subject: to ${to}`))
  }
})

test('another private address is refused, and the log says what to do', async () => {
  assert.notEqual((await exec(`send ${mailAddresses.closed}`)).code, 0)
  assert.deepEqual(mails, [])
  const { stdout } = await run('ada', 'app logs shop')
  assert.match(stdout, /connection to 10.56.0.25:587 was refused: .*origin.privateNetworks/)
})
