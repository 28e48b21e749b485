// `npm run test:long -- operating-guides-routine`: compares the worked examples of the guides with the real output. A
// team sets up a load balancer, a domain, health checks and a sign-in, looks for faults, and repairs a split.

import { join } from 'node:path'
import type { Server } from '../bed/servers.ts'
import { filesIn, writeFiles } from '../manual/devnet-example.ts'
import { stepsIn } from '../manual/examples.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { searchPath } from '../tools.ts'
import { follow, prints, run } from './follow.ts'
import { openTeamLab } from './team-lab.ts'

enterPrivateNetwork()
await using stack = new AsyncDisposableStack()
const { bed, world, first, second, third, laptop, bedOptions, delegate, createNetwork } =
  await openTeamLab(stack)
const withRoots = { after: `--roots ${world.root}` }

/** Writes the files that a guide shows into the home folder, with the addresses of the test bed. */
async function copyFiles(server: Server, page: string): Promise<void> {
  const home = join(server.root, (await run(server, 'pwd')).trim())
  for (const [path, text] of Object.entries(await filesIn(page)))
    await writeFiles(home, { [path]: text.replaceAll('203.0.113.', server.address.replace(/\d+$/, '')) })
}

/** Starts a server on the laptop, with its output in `server.log`. Returns a function that stops it. */
async function startServer(line: string, port: number): Promise<() => Promise<void>> {
  const pid = await run(laptop, `${line} >server.log 2>&1 & echo $!`)
  await prints(laptop, `ss -Hltn sport = ${port}`, /LISTEN/)
  return async () => {
    await run(laptop, `kill ${pid}`)
    await prints(laptop, `ss -Hltn sport = ${port}`, /^$/)
  }
}

function answers({ address }: Server, site: string, status: number): Promise<boolean> {
  const request = `curl -sI -m 20 --connect-to ::${address}: https://${site}.cdn.example.org/`
  return prints(laptop, request, new RegExp(`^HTTP/2 ${status}`))
}

async function serveAlone(section: string, port: number): Promise<void> {
  const page = 'operating/servers.md'
  await copyFiles(laptop, page)
  const [serve, request] = await stepsIn(page, section)
  const stop = await startServer(serve!.command, port)
  await prints(laptop, 'cat server.log', new RegExp(`${port}`))
  await follow(laptop, request)
  await follow(laptop, { ...serve, command: 'cat server.log' })
  await stop()
}

async function joinBehindLoadBalancer(invitation: string): Promise<void> {
  const page = 'operating/web-servers.md'
  await copyFiles(third, page)
  await run(third, 'haproxy -D -f haproxy.cfg')
  const [enter, visit, search] = await stepsIn(page, 'An example with HAProxy')
  await delegate(await follow(third, enter, { after: bedOptions, replaced: { INVITATION: invitation } }))
  await run(laptop, 'mkdir mysite; echo ok | tee mysite/index.html mysite/test.txt')
  await run(laptop, 'inxt publish ./mysite mysite')
  for (const server of [first, second, third]) await answers(server, 'mysite', 200)
  await follow(laptop, visit)
  await prints(laptop, search!.command, /GET/)
  await follow(laptop, search)
}

async function findMissingFile(): Promise<void> {
  await run(laptop, 'echo prices >mysite/prices.pdf; echo "*.pdf" >mysite/.inxtignore')
  const [doctor, ...remaining] = await stepsIn('troubleshooting.md', 'Example: a file is missing')
  await follow(laptop, doctor, withRoots)
  for (const step of remaining) await follow(laptop, step)
}

async function denySite(): Promise<void> {
  await run(laptop, 'mkdir badsite; echo bad >badsite/index.html; inxt publish ./badsite badsite')
  const [add, visit, list, remove] = await stepsIn('operating/deny-list.md', 'Refuse a site')
  await follow(first, add)
  await answers(first, 'badsite', 451)
  await answers(second, 'badsite', 200)
  for (const step of [visit, list, remove]) await follow(first, step)
  await answers(first, 'badsite', 200)
}

async function importDomain(): Promise<void> {
  const page = 'domains/imports.md'
  await copyFiles(laptop, page)
  const [refused, add, query] = await stepsIn(page, 'Import a new domain')
  await follow(laptop, refused, { code: 1 })
  await follow(laptop, add)
  await prints(laptop, `dig @${first.address} +short example.com MX`, /mail/)
  await follow(laptop, query)
  await run(laptop, 'sed -i s/mail.example.net/mx.example.net/ export.txt')
  for (const step of await stepsIn(page, 'Import a newer export')) await follow(laptop, step)
}

async function failOver(): Promise<void> {
  const page = 'operating/health-checks.md'
  const stop = await startServer(`node -e 'http.createServer((_, to) => to.end("ok")).listen(80)'`, 80)
  const [add, addBackup, healthy, failing, query] = await stepsIn(page, 'Fail over to a second server')
  for (const step of [add, addBackup]) await follow(laptop, step)
  await prints(laptop, healthy!.command, /healthy/)
  await follow(laptop, healthy)
  await stop()
  await prints(laptop, `dig @${first.address} +short app.example.com`, /\.5$/m)
  await prints(laptop, failing!.command, /failing/)
  for (const step of [failing, query]) await follow(laptop, step)
  await run(laptop, 'inxt domain dns remove example.com app A')
}

/** Runs oauth2-proxy on the laptop, because the edges host no applications. Nobody follows its redirect. */
async function requireSignIn(): Promise<void> {
  const provider = 'https://login.example.org'
  const options = [
    `--http-address ${laptop.address}:80 --reverse-proxy --set-xauthrequest --whitelist-domain mysite.cdn.example.org`,
    `--email-domain example.org --cookie-secret ${'s'.repeat(32)} --client-id mysite --client-secret any`,
    `--provider oidc --skip-oidc-discovery --oidc-issuer-url ${provider} --oidc-jwks-url ${provider}/keys`,
    `--login-url ${provider}/authorize --redeem-url ${provider}/token`,
  ]
  const stop = await startServer(`PATH='${searchPath}' oauth2-proxy ${options.join(' ')}`, 80)
  const [add, ...visits] = await stepsIn('publishing/rules.md', 'Single sign-on')
  const added = await follow(laptop, add, { replaced: { 'app:sso': 'http://origin.example.org' } })
  for (const step of visits) await follow(laptop, step)
  await run(laptop, `${added.match(/inxt rule remove .*/)![0]} --yes`)
  await stop()
}

async function loseConnection(): Promise<void> {
  // The first visit orders this certificate, and the authority might ask the server that is cut off.
  for (const { address } of [first, second, third])
    await prints(laptop, `curl -sI -m 20 --connect-to ::${address}: https://cdn.example.org/`, /^HTTP/)
  await bed.partition([[3]])
  const [doctor, why] = await stepsIn('troubleshooting.md', 'Example: a server gets no visitors')
  await prints(laptop, why!.command, /\.3 +no +not alive/)
  await follow(laptop, doctor, withRoots)
  await follow(laptop, why)
}

/** The third server is still cut off. */
async function repairSplit(): Promise<void> {
  await run(laptop, 'echo new >mysite/index.html; inxt publish ./mysite mysite')
  await run(third, `inxt network take-over --without ${first.address},${second.address}`)
  await bed.heal()
  const [before, repair, after] = await stepsIn('operating/running-it.md', 'Repair a split')
  for (const { address } of [first, second, third])
    await prints(laptop, `curl -s http://${address}/inxt/status`, /split/)
  await follow(first, before, { code: 1 })
  for (const server of [first, second]) await follow(server, repair, { after: '--yes' })
  await prints(first, after!.command, /Visitors are served.\s+Changes can be made/)
  await follow(first, after)
}

await serveAlone('A web server', 8080)
await serveAlone('A name server', 5300)
await joinBehindLoadBalancer(await createNetwork([second]))
await findMissingFile()
await denySite()
await importDomain()
await failOver()
await requireSignIn()
await loseConnection()
await repairSplit()
