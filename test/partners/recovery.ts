// `npm run test:long -- recovery`: docs/features/partners-recovery.md with the installed package, without root.

import assert from 'node:assert/strict'
import { openOutsideWorld } from '../bed/outside-world.ts'
import { bootServer, installPackage, type Server } from '../bed/servers.ts'
import { openTestbed } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { assertOutput, type Step, stepsIn } from '../manual/examples.ts'
import { enterPrivateNetwork } from '../private-network.ts'

enterPrivateNetwork()
await using stack = new AsyncDisposableStack()
const folder = await temporaryFolder('recovery', stack)
const bed = await openTestbed([0, 1, 2, 3, 4].map((i, _, all) => all.map(k => (i === k ? 0 : 2))))
stack.defer(() => bed.close())
const [prefix, world] = await Promise.all([installPackage(folder), openOutsideWorld(bed, 4, folder)])
const boot = (machine: number) => bootServer(bed, machine, prefix, world.resolver)
const [lost, host, empty, knot] = await Promise.all([boot(1), boot(2), boot(3), boot(5)])
const partner = 'friend.example.org'
const records = new Set<string>()

/** The parent zone gets the records that a command asks for. */
async function run(server: Server, line: string): Promise<string> {
  const { code, stdout, stderr } = await server.run(line)
  const text = stdout + stderr
  console.log(`$ ${line}\n${text}`)
  if (code !== 0) assert.fail((await server.run('tail /var/log/edge')).stdout)
  const [added, removed] = text.split('Remove these records').map(part => part.match(/\S+ 86400 IN .*/g))
  for (const record of added ?? []) records.add(record)
  for (const record of removed ?? []) records.delete(record)
  if (added) await world.setRecords(records)
  return text
}

const prints = (server: Server, line: string, expected: RegExp) =>
  until(line, 90_000, async () => {
    assert.match((await server.run(line)).stdout, expected)
    return true
  })
const example = async (section: string) => (await stepsIn('features/partners-recovery.md', section))[0]!
/** Compares output with the manual, which has other addresses and another name for the partner. */
const assertShown = (step: Step, text: string): void =>
  assertOutput(step, text.replaceAll(partner, 'cdn.example.net').replaceAll('198.18.0.', '203.0.113.'))
const publish = (page: string, flags = '') =>
  run(lost, `mkdir -p site && echo ${page} >site/index.html && inxt publish site shop --yes ${flags}`)
const page = ({ address }: Server): string => `curl -s -H 'Host: shop.example.org' http://${address}/`

const networks = [lost, host, empty, knot].map(({ address }) => `${address}/32`)
const settings = `--set domains.roots=${world.root} --set origin.privateNetworks=${networks}`
const options = `--authority local ${settings}`
const [create] = await stepsIn('operating/tutorial.md', 'Create the network')
const [enter, publication] = await stepsIn('operating/tutorial.md', 'Publish')
const created = await run(lost, `inxt network create --domain cdn.example.org ${options}`)
assertShown(create!, created)
await run(host, `inxt network create --domain ${partner} ${options}`)
assertShown(publication!, (await publish('first')).replaceAll('shop', 'mysite'))
await run(lost, "echo 'note 300 TXT first' >zone && inxt domain add shop.example.org zone --unsigned --yes")
await run(lost, 'inxt domain dns set shop.example.org @ SITE shop')
await run(lost, 'inxt publish site staff --yes && inxt domain dns set shop.example.org staff SITE staff')

await run(lost, `inxt domain dns set shop.example.org @ TXT 'v=spf1 ip4:${lost.address} -all'`)

await run(lost, 'inxt key dns add shop.example.org knot --read-only')
await run(lost, `inxt domain dns secondary add shop.example.org ${knot.address} --key-name knot`)
const [, secret] = /secret "(.+)"/.exec(await run(lost, 'cat knot.*.key'))!
const knotSettings = `server:
  listen: ${knot.address}
  rundir: .
  user: root
database:
  storage: .
key:
  - id: knot.shop.example.org
    algorithm: hmac-sha256
    secret: ${secret}
remote:
  - id: edges
    address: [${empty.address}, ${lost.address}]
    key: knot.shop.example.org
acl:
  - id: edges
    key: knot.shop.example.org
    action: notify
zone:
  - domain: shop.example.org
    storage: .
    master: edges
    acl: edges`
await run(knot, `echo '${knotSettings}' >knot.conf; setsid knotd -c knot.conf </dev/null >knot.log 2>&1 &`)
const hasNote = ({ address }: Server, text: string) =>
  prints(host, `dig +short @${address} note.shop.example.org TXT`, new RegExp(text))
const setNote = (server: Server, text: string) =>
  run(server, `inxt domain dns set shop.example.org note TXT ${text}`)

const statusOf = (site: string, path = ''): string =>
  `curl -sI -H 'Host: ${site}.cdn.example.org' http://${empty.address}/${path}`
await run(lost, 'echo private >site/leak.txt')
// These have no domain, so the partner never mirrors them.
for (const site of ['blog', 'draft', 'news']) await run(lost, `inxt publish site ${site} --yes`)
const as = (name: string, words: string) => `mkdir -p ${name} && HOME=$PWD/${name} inxt ${words}`
const inviteAs = async (server: Server, role: string) =>
  JSON.parse(await run(server, `inxt network invite ${role} --json`)).invitation
const invite = () => inviteAs(lost, 'administrator')
await run(empty, as('eve', `network join ${await invite()} --as eve`))
await run(lost, 'inxt key new leaked --site blog')
const { invitation } = JSON.parse(await run(host, 'inxt partner invite --json'))
const added = await run(lost, `script -qec 'inxt partner add ${invitation} --yes' /dev/null`)
const [oldKey] = /AGE-SECRET-KEY-\w+/.exec(added)!
const [add, list] = await stepsIn('features/partners.md', 'Begin')
assertShown(add!, added)
await until('the list shows the first backup', 90_000, async () => {
  assertShown(list!, (await lost.run(list!.command)).stdout)
  return true
})
await prints(lost, 'inxt doctor', /has a backup that was made/)

const asAda = (words: string) => run(empty, as('ada', words))
assertShown(enter!, await asAda(`network join ${await invite()} --as ada`))
assertShown(await example('The recovery key'), await asAda(`partner key ${partner} >old.key && cat old.key`))
assert.match(await run(lost, 'inxt network remove ada --yes 2>&1'), /ada may have the recovery key/)
await prints(lost, 'inxt partner list', /ada got the recovery key/)
for (const words of ['early.age --encrypt', `--partner ${partner}`])
  await prints(
    lost,
    `rm -f early.age; inxt edge backup ${words} 2>&1`,
    /former administrator has the recovery key/,
  )
const [replace] = /inxt partner key \w+ --replace/.exec(await run(lost, 'inxt partner list'))!
const replaced = await run(lost, replace)
assertShown(await example('Replace the recovery key'), replaced)
const [key] = /AGE-SECRET-KEY-\w+/.exec(replaced)!
await prints(lost, 'inxt partner list --json', /"problems": ?\[\]/)
assert.match(await run(empty, `! inxt edge restore --partner ${partner} --key old.key`), /key was replaced/)
const decrypt = (identity: string) =>
  `echo ${identity} | age -d -i - /var/lib/inxt/partner-backups/????????/2-*.age`
assert.match(await run(host, `! ${decrypt(oldKey)}`), /no identity matched/)
await run(host, `${decrypt(key)} >/dev/null`)

/** The state has the time of its last change, so the next change that arrives proves that all earlier ones have. */
async function untilPartnerHasAll(server: Server): Promise<void> {
  await prints(server, 'inxt partner list --json', /^(?![\s\S]*"behind")/)
  const changedAt = Date.now()
  await run(server, `echo ${changedAt} | inxt secret set CHANGED blog`)
  await until('the partner has the state', 90_000, async () => {
    const { stdout } = await server.run('inxt partner list --json')
    return Number(/"stateAt": ?(\d+)/.exec(stdout)?.[1]) >= changedAt || undefined
  })
}
const destroy = (server: Server) =>
  run(server, 'kill -9 $(cat /run/edge.pid); rm -rf /run/edge.pid /var/lib/inxt /etc/inxt .inxt .config/inxt')
const restore = `inxt edge restore --partner a.ns.${partner} --key recovery.key --original-is-gone`

// All of this happens after the daily backup.
await run(lost, 'echo a-long-password | inxt rule add staff password')
await run(empty, as('max', `network join ${await invite()} --as max`))
for (const words of [
  'network remove eve --yes',
  'key revoke leaked --yes',
  'key new fresh --site blog',
  'unpublish draft --yes',
  'deny add /ipns/blog/leak.txt',
  'domain dns sign shop.example.org',
])
  await run(lost, `inxt ${words}`)
await run(lost, 'rm site/leak.txt && echo latest >site/index.html && inxt publish site news --yes')
await publish('second')
await setNote(lost, 'second')
for (const server of [host, knot]) await hasNote(server, 'second')
await prints(host, page(host), /second/)
await untilPartnerHasAll(lost)
const zoneKeys = ({ address }: Server) => run(host, `dig +short @${address} shop.example.org DNSKEY | sort`)
const keysBefore = await zoneKeys(lost)
assert.match(keysBefore, /^257 /m)
await destroy(lost)

// The first key in the file is revoked.
for (const server of [lost, empty]) await run(server, `printf '%s\\n' ${oldKey} ${key} >recovery.key`)
assert.match(await run(empty, `${restore} --no-start --data trial --json`), /"stateAt"/)
// The first attempt ends after the files are in place, where a fresh server installs packages.
await run(
  empty,
  "mkdir hang-up; printf '#!/bin/sh\\nkill -HUP $PPID; exit 1' >hang-up/chown; chmod +x hang-up/*",
)
await run(empty, `! PATH=$PWD/hang-up:$PATH ${restore}; test -e /var/lib/inxt/identity.pem`)
const restored = await run(empty, restore)
assertShown(await example('Restore a lost server'), restored)
assert.deepEqual(restored.match(/(?<=lacks the files of )\w+/g), ['news'])
assert.doesNotMatch(restored, /Newer at/)
await prints(empty, page(empty), /second/)
assert.equal(await zoneKeys(empty), keysBefore)
const rights = (await run(empty, 'inxt network members && inxt key list')).replace(/.*revoked.*/g, '')
for (const wanted of [/\bmax\b/, /\sfresh\s/]) assert.match(rights, wanted)
assert.doesNotMatch(rights, /\beve\b|leaked/)
// A site with a password redirects to HTTPS.
assert.match(await run(empty, statusOf('staff')), /^HTTP\S+ 30[178]/)
assert.match(await run(empty, statusOf('draft')), /^HTTP\S+ 404/)
assert.match(await run(empty, statusOf('blog')), /^HTTP\S+ 200/)
assert.match(await run(empty, statusOf('blog', 'leak.txt')), /^HTTP\S+ 451/)
for (const path of ['', 'leak.txt', '']) assert.match(await run(empty, statusOf('news', path)), /^HTTP\S+ 5/)
await run(empty, 'mkdir -p news && echo again >news/index.html && inxt publish news news --make-public --yes')
await prints(empty, statusOf('news', 'leak.txt'), /^HTTP\S+ 404/)
const correction = (await stepsIn('features/partners-recovery.md', 'Restore a lost server')).at(-1)!
await run(empty, correction.command.replaceAll('203.0.113.', '198.18.0.'))
await prints(host, `dig +short @${knot.address} shop.example.org TXT`, new RegExp(empty.address))
await prints(empty, 'inxt doctor', /Visitors are served[\s\S]*a backup has left this disk/)

// After a restore from a file, Knot gives up records that are newer than the file.
await run(empty, 'inxt edge backup own.tar.gz')
for (const text of ['third', 'fourth', 'fifth']) await setNote(empty, text)
await untilPartnerHasAll(empty)
for (const server of [host, knot]) await hasNote(server, 'fifth')
await destroy(empty)
assert.match(
  await run(empty, '! inxt edge restore own.tar.gz'),
  /has a newer state than this file[\s\S]*Nothing was restored/,
)
assert.match(
  await run(empty, 'inxt edge restore own.tar.gz --weaken-protection --original-is-gone'),
  /Newer at \S+: the zone shop.example.org/,
)
await hasNote(knot, 'second')
await prints(empty, `inxt partner take ${partner} --yes`, /zone shop.example.org: taken/)
await hasNote(knot, 'fifth')
await prints(empty, 'inxt partner list', /has newer ones than this network was restored from/)

// The team adds a server, and then loses both.
await run(lost, `inxt edge join ${await inviteAs(empty, 'edge')} ${settings}`)
await run(host, as('kim', `network join ${await inviteAs(empty, 'administrator')} --as kim`))
for (const server of [empty, lost])
  await prints(server, `inxt edge backup --partner ${partner} 2>&1`, /is stored at/)
await Promise.all([lost, empty].map(destroy))
assert.match(
  await run(empty, `! ${restore} --skip 1`),
  /all changes after .* are lost[\s\S]*Nothing was restored/,
)
const [takeOver] = /inxt network take-over .*/.exec(
  await run(empty, `${restore} --skip 1 --weaken-protection`),
)!
await prints(empty, `${takeOver} && echo done`, /done/)
await run(empty, `inxt network remove ${lost.address} --yes`)
await setNote(empty, 'last')
await hasNote(knot, 'last')
