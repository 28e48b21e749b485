// `npm run test:long -- operating-guides-emergencies`: compares the worked examples of the guides with the real output.
// A team works with three servers, loses one after another, and restores the last one from a backup.

import { join } from 'node:path'
import type { Server } from '../bed/servers.ts'
import { until } from '../harness/processes.ts'
import { filesIn, writeFiles } from '../manual/devnet-example.ts'
import { type Step, stepsIn } from '../manual/examples.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { follow, prints, run } from './follow.ts'
import { openTeamLab } from './team-lab.ts'

enterPrivateNetwork()
await using stack = new AsyncDisposableStack()
const { world, first, second, third, laptop, createOptions, records, createNetwork } =
  await openTeamLab(stack)

async function destroy(server: Server): Promise<void> {
  await run(server, 'kill -9 $(cat /run/edge.pid)')
  await prints(server, 'ss -Hltn', /^$/)
  await run(server, 'rm -rf /run/edge.pid /var/lib/inxt /etc/inxt /etc/systemd/system/inxt* .config')
}

async function meetWebServer(): Promise<void> {
  const [create] = await stepsIn('operating/web-servers.md', 'Beside nginx or Caddy')
  await run(first, `echo 'events {} http { server { listen 80; } }' >/etc/nginx/nginx.conf`)
  await run(first, 'mkdir /var/lib/nginx /var/log/nginx && nginx >/dev/null 2>&1')
  await follow(first, create, { after: createOptions, code: 1 })
  await run(first, 'nginx -s stop')
  await prints(first, 'ss -Hltn', /^$/)
}

async function moveProject(): Promise<void> {
  const page = 'publishing/projects.md'
  const files = { ...(await filesIn(page)), 'public/index.html': '<title>Home</title>' }
  await writeFiles(join(laptop.root, (await run(laptop, 'pwd')).trim(), 'project'), files)
  const before = 'cd project;'
  const [init, publish, visit] = await stepsIn(page, 'Move a project')
  for (const step of [init, publish]) await follow(laptop, step, { before })
  for (const { address } of [first, second, third])
    for (const host of ['mysite.cdn.example.org', 'cdn.example.org'])
      await prints(laptop, `curl -sI -m 20 --connect-to ::${address}: https://${host}/`, /^HTTP/)
  await follow(laptop, visit)
  await run(laptop, `${before} mkdir -p netlify/edge-functions; touch netlify/edge-functions/hello.js`)
  await follow(laptop, (await stepsIn(page, 'Supported configuration'))[0], { before, code: 1 })
}

async function manageTeam(): Promise<void> {
  const guide = (section: string): Promise<Step[]> => stepsIn('operating/private-network.md', section)
  const [invite, enter, members, demote] = await guide('Roles')
  const [invitation] = (await follow(laptop, invite)).split('\n')
  await follow(laptop, enter, { before: 'XDG_CONFIG_HOME=ben', replaced: { INVITATION: invitation! } })
  for (const step of [members, demote]) await follow(laptop, step)
  const [createLink, signIn, ...remaining] = await guide('Devices')
  const [link] = (await follow(laptop, createLink)).split('\n')
  await follow(laptop, signIn, { before: 'XDG_CONFIG_HOME=desktop', replaced: { LINK: `'${link}'` } })
  for (const step of [...remaining, ...(await guide('Remove')), ...(await guide('History'))])
    await follow(laptop, step)
}

async function loseOrigin(): Promise<void> {
  const origin = 'http.createServer((_, response) => response.end("shop")).listen(80)'
  const pid = await run(laptop, `node -e '${origin}' >/dev/null 2>&1 & echo $!`)
  await prints(laptop, 'curl -s http://origin.example.org/', /shop/)
  await run(laptop, 'inxt proxy shop http://origin.example.org --yes')
  await run(laptop, `kill ${pid}`)
  await prints(laptop, 'inxt sites', /shop +failing/)
  const [sites, doctor] = await stepsIn('operating/monitoring.md', 'Find out why a site fails')
  await follow(laptop, sites)
  await follow(laptop, doctor, { after: `--roots ${world.root}`, code: 1 })
  await run(laptop, 'inxt unpublish shop --yes')
}

async function loseStolenServer(): Promise<void> {
  const page = 'operating/stolen-server.md'
  await destroy(first)
  for (const step of await stepsIn(page, '1. Remove it')) await follow(second, step)
  const nameServer = [...records].find(record => record.endsWith(` ${first.address}`))!.split(' ')[0]!
  await world.setRecords([...records].filter(record => !record.includes(nameServer)))
  await until('the resolver of the authority has forgotten the server', 180_000, async () => {
    const addresses = await run(laptop, 'dig +short cdn.example.org')
    return (addresses !== '' && !addresses.includes(first.address)) || undefined
  })
  await follow(laptop, (await stepsIn(page, '3. Replace the keys'))[0], { after: '--yes' })
}

/** Two servers are left, so the failover is not automatic. */
async function loseSequencer(): Promise<void> {
  await destroy(second)
  for (const step of await stepsIn('operating/running-it.md', 'Sequencer failover'))
    await follow(third, step, { replaced: { '203.0.113.1': second.address, host1: 'host2' } })
}

/** The backup and the records are from the time when the network had three servers. */
async function recoverFromDisaster(): Promise<void> {
  const page = 'operating/backups.md'
  await destroy(third)
  await world.setRecords(records)
  await follow(third, (await stepsIn(page, 'Restore'))[0])
  await prints(third, `curl -sf http://${third.address}/inxt/status`, /chain/)
  const [takeOver, removeFirst, removeLast, doctor] = await stepsIn(page, 'Disaster recovery')
  await follow(third, takeOver)
  await follow(third, removeFirst, { code: 2 })
  for (const step of [removeLast, doctor]) await follow(third, step)
}

await meetWebServer()
await createNetwork([second, third])
await moveProject()
await manageTeam()
await run(laptop, 'echo example | inxt secret set STRIPE_KEY mysite --yes')
await run(third, 'inxt edge backup inxt-backup.tar.gz')
await loseOrigin()
await loseStolenServer()
await loseSequencer()
await recoverFromDisaster()
