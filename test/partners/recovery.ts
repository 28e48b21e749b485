// `npm run test:long -- recovery`: docs/operating/recovery.md with the installed package, whose edges run without root.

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
const bed = await openTestbed([0, 1, 2, 3].map((i, _, all) => all.map(k => (i === k ? 0 : 2))))
stack.defer(() => bed.close())
const [prefix, world] = await Promise.all([installPackage(folder), openOutsideWorld(bed, 4, folder)])
const boot = (machine: number) => bootServer(bed, machine, prefix, world.resolver)
const [lost, host, empty] = await Promise.all([boot(1), boot(2), boot(3)])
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
const example = async (section: string) => (await stepsIn('operating/recovery.md', section))[0]!
/** Compares output with the manual, which has other addresses and another name for the partner. */
const assertShown = (step: Step, text: string): void =>
  assertOutput(step, text.replaceAll(partner, 'cdn.example.net').replaceAll('198.18.0.', '203.0.113.'))
const publish = (page: string, flags = '') =>
  run(lost, `mkdir -p site && echo ${page} >site/index.html && inxt publish site shop --yes ${flags}`)
const page = ({ address }: Server): string => `curl -s -H 'Host: shop.example.org' http://${address}/`

const networks = [lost, host, empty].map(({ address }) => `${address}/32`)
const settings = `--set domains.roots=${world.root} --set origin.privateNetworks=${networks}`
const options = `--authority local ${settings}`
await run(lost, 'echo badsite >/etc/company.deny')
const serveList = "http.createServer((_, response) => response.end(fs.readFileSync('list'))).listen(8099)"
await run(host, `echo worse >list; setsid node -e "${serveList}" </dev/null >/dev/null 2>&1 &`)
const denyLists = `/etc/company.deny,http://${host.address}:8099/`
const [create] = await stepsIn('operating/tutorial.md', 'Create the network')
const [enter, publication] = await stepsIn('operating/tutorial.md', 'Publish')
const created = await run(
  lost,
  `inxt network create --domain cdn.example.org ${options} --set content.denyLists=${denyLists}`,
)
assertShown(create!, created)
await run(host, `inxt network create --domain ${partner} ${options}`)
assertShown(publication!, (await publish('first')).replaceAll('shop', 'mysite'))
await run(lost, "echo 'note 300 TXT first' >zone && inxt domain add shop.example.org zone --unsigned --yes")
await run(lost, 'inxt domain dns set shop.example.org @ SITE shop')
await run(lost, 'inxt publish site staff --yes && inxt domain dns set shop.example.org staff SITE staff')

const version = async (site: string, name: string, flags = '') => {
  await run(
    lost,
    `mkdir -p ${name}/assets && echo ${name} | tee ${name}/index.html >${name}/assets/${name}-4f9c2d1a.js`,
  )
  return JSON.parse(await run(lost, `inxt publish ${name} ${site} --yes --json ${flags} 2>/dev/null`)).root
}
const hostsOf = (site: string, root: string) => [`${root}.ipfs`, `${root.slice(-8)}--${site}.ipfs`]
const statusOf = (site: string, path = '', { address } = empty): string =>
  `curl -sI -H 'Host: ${site}.cdn.example.org' http://${address}/${path}`
const kept = hostsOf('blog', await version('blog', 'kept'))
const dropped = [
  ...hostsOf('docs', await version('docs', 'old')),
  ...hostsOf('shop', await version('shop', 'sale')),
]
await version('docs', 'new')
for (const site of dropped) await prints(lost, statusOf(site, '', lost), /^HTTP\S+ 200/)
await prints(lost, statusOf('docs', 'assets/old-4f9c2d1a.js', lost), /^HTTP\S+ 200/)
await run(lost, 'echo private | tee site/listed.txt >site/leak.txt')
// These have no domain, so the partner never mirrors them.
for (const site of ['blog', 'draft', 'news', 'wiki']) await run(lost, `inxt publish site ${site} --yes`)
await run(lost, "inxt rule add draft allow --path '/*' --yes")
await run(lost, 'inxt publish site votes --yes && echo yes | inxt kv put ada votes')
await run(lost, 'echo unchanged | inxt secret set TOKEN votes')
await run(lost, 'inxt publish site board --yes && echo the-first-password | inxt rule add board password')
await run(lost, 'echo leaked | inxt secret set TOKEN board')
const as = (name: string, words: string) => `mkdir -p ${name} && HOME=$PWD/${name} inxt ${words}`
const invite = async () => JSON.parse(await run(lost, 'inxt network invite administrator --json')).invitation
for (const name of ['bob', 'eve']) await run(empty, as(name, `network join ${await invite()} --as ${name}`))
await run(lost, `inxt network notify set --webhook http://${host.address}:8099/hook`)
const lateInvitation = await invite()
for (const name of ['good', 'leaked'])
  await run(
    lost,
    `inxt key new ${name} --site blog && inxt key dns add shop.example.org dns-${name} --name ${name} --type TXT`,
  )
await run(lost, 'inxt key deploy new blog --yes')
const preview = async (site: string) => {
  const text = await run(
    lost,
    `mkdir -p next && echo next-${site} >next/index.html && inxt publish --preview next ${site} --yes`,
  )
  const [link] = /https:\S+inxt-preview=\S+/.exec(text)!
  return `curl -skL -b '' --connect-to ::${empty.address}: -o /dev/null -w '%{http_code}' '${link}'`
}
const [goodLink, leakedLink] = [await preview('blog'), await preview('docs')]
const { invitation } = JSON.parse(await run(host, 'inxt partner invite --json'))
const added = await run(lost, `script -qec 'inxt partner add ${invitation} --yes' /dev/null`)
const [oldKey] = /AGE-SECRET-KEY-\w+/.exec(added)!
const [add, list] = await stepsIn('operating/partners.md', 'Begin')
assertShown(add!, added)
await until('the list shows the first backup', 90_000, async () => {
  assertShown(list!, (await lost.run(list!.command)).stdout)
  return true
})
await prints(lost, 'inxt doctor', /has a backup that was made/)
await run(lost, 'inxt domain add gone.example.org zone --unsigned --yes')

const asAda = (words: string) => run(empty, as('ada', words))
assertShown(enter!, await asAda(`network join ${await invite()} --as ada`))
assertShown(
  await example('Store the recovery key'),
  await asAda(`partner key ${partner} >old.key && cat old.key`),
)
await run(lost, 'inxt network remove ada --yes')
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
const decrypt = (identity: string) => `echo ${identity} | age -d -i - /var/lib/inxt/partner-backups/*/2-*.age`
assert.match(await run(host, `! ${decrypt(oldKey)}`), /no identity matched/)
await run(host, `${decrypt(key)} >/dev/null`)

await run(lost, 'echo a-long-password | inxt rule add staff password')
await run(empty, as('max', `network join ${lateInvitation} --as max`))
for (const words of [
  'network remove max --yes',
  'network remove eve --yes',
  'network role bob viewer',
  'key revoke leaked --yes',
  'key deploy revoke blog --yes',
  'key dns revoke shop.example.org dns-leaked',
  'preview-link docs --revoke --yes',
  'domain release gone.example.org --force --yes',
  'network notify remove',
  'kv delete ada votes',
])
  await run(lost, `inxt ${words}`)
await run(lost, 'echo replaced | inxt secret set TOKEN board')
await run(lost, 'inxt unpublish draft --yes')
await run(lost, "inxt rule add wiki block --path '/*' --yes")
await run(lost, 'inxt deny add /ipns/blog/leak.txt')
await run(lost, 'rm site/leak.txt && inxt publish site news --yes')
await run(host, 'echo /ipns/blog/listed.txt >>list')
await version('docs', 'new', '--drop-earlier')
await publish('second', '--drop-earlier')
await run(lost, 'inxt domain dns set shop.example.org note TXT second')
await prints(host, `dig +short @${host.address} note.shop.example.org TXT`, /second/)
await prints(host, page(host), /second/)
await run(lost, 'inxt partner list')
await run(lost, 'kill -9 $(cat /run/edge.pid) && rm -rf /var/lib/inxt')

await run(empty, `echo ${key} >recovery.key`)
const restored = await run(empty, `inxt edge restore --partner a.ns.${partner} --key recovery.key`)
assertShown(await example('Restore a lost server'), restored)
assert.deepEqual(restored.match(/\w+(?= is blocked)/g)?.sort(), ['board', 'draft', 'news', 'staff', 'wiki'])
assert.match(restored, /board is blocked, because its password or secrets changed/)
assert.match(await run(empty, statusOf('votes')), /^HTTP\S+ 200/)
const rights = await run(
  empty,
  'inxt network members && inxt key list && inxt key dns list shop.example.org && inxt domain list',
)
assert.doesNotMatch(await run(empty, 'inxt network notify show'), new RegExp(host.address))
assert.match(await run(empty, goodLink), /200/)
assert.match(await run(empty, leakedLink), /40[13]/)
for (const wanted of [/bob.*viewer|viewer.*bob/, /\sgood\s/, /dns-good/]) assert.match(rights, wanted)
assert.doesNotMatch(rights.replace(/.*revoked.*/g, ''), /\beve\b|leaked|deploy:blog/)
// Only the three invitations of `network create` are still open.
assert.equal(rights.match(/^ +[0-9a-f]{8} /gm)?.length, 3)
assert.doesNotMatch(rights.replace(/.*released.*/gi, ''), /gone\.example/)
assert.match(restored, /this rule of draft was not restored: allow/)
for (const site of ['draft', 'staff', 'wiki']) assert.match(await run(empty, statusOf(site)), /^HTTP\S+ 403/)
for (const site of ['blog', 'shop']) assert.match(await run(empty, statusOf(site)), /^HTTP\S+ 200/)
for (const path of ['leak.txt', 'listed.txt'])
  assert.match(await run(empty, statusOf('blog', path)), /^HTTP\S+ 451/)
for (const site of ['docs', ...kept]) assert.match(await run(empty, statusOf(site)), /^HTTP\S+ 200/)
for (const site of dropped) assert.match(await run(empty, statusOf(site)), /^HTTP\S+ 404/)
for (const [site, name, status] of [
  ['blog', 'kept', 200],
  ['docs', 'old', 404],
  ['shop', 'sale', 404],
] as const)
  assert.match(
    await run(empty, statusOf(site, `assets/${name}-4f9c2d1a.js`)),
    new RegExp(`^HTTP\\S+ ${status}`),
  )
assert.match(
  await run(empty, '! inxt doctor'),
  /Visitors fail: .*blocked draft.*news.*staff.*wiki[\s\S]*inxt rule remove (board|draft)/,
)
assert.match(restored, /news is blocked, because the backup lacks its version/)
assert.match(await run(empty, statusOf('news', 'leak.txt')), /^HTTP\S+ 403/)
await run(empty, 'mkdir -p news && echo again >news/index.html && inxt publish news news --yes')
await run(empty, 'echo a-long-password | inxt rule add staff password')
await run(empty, 'inxt unpublish draft --yes')
for (const [command] of restored.matchAll(/inxt rule remove \w+ \w+/g)) await run(empty, `${command} --yes`)
// A site with a password redirects to HTTPS.
await prints(empty, statusOf('staff'), /^HTTP\S+ 30[178]/)
await prints(empty, statusOf('draft'), /^HTTP\S+ 404/)
await prints(empty, statusOf('wiki'), /^HTTP\S+ 200/)
await prints(empty, statusOf('news', 'leak.txt'), /^HTTP\S+ 404/)
await prints(empty, 'inxt doctor', /Visitors are served[\s\S]*a backup has left this disk/)
assert.ok(restored.includes(`IN A ${empty.address}`))
await prints(empty, page(empty), /second/)
await prints(empty, `inxt edge backup --partner ${partner} 2>&1`, /is stored at/)

// The team adds a server, which makes the next backup, and then loses both.
const destroy = (server: Server) =>
  run(server, 'kill -9 $(cat /run/edge.pid); rm -rf /run/edge.pid /var/lib/inxt /etc/inxt .inxt .config/inxt')
const inviteAs = async (role: string) =>
  JSON.parse(await run(empty, `inxt network invite ${role} --json`)).invitation
await run(lost, 'rm -rf /run/edge.pid /etc/inxt .inxt .config/inxt')
await run(lost, `inxt edge join ${await inviteAs('edge')} ${settings} --set content.denyLists=${denyLists}`)
for (const name of ['kim', 'lee'])
  await run(host, as(name, `network join ${await inviteAs('administrator')} --as ${name}`))
const readSecrets = (name: string) => as(name, 'secret list votes 2>&1')
await prints(host, readSecrets('kim'), /TOKEN/)
await prints(lost, `inxt edge backup --partner ${partner} 2>&1`, /is stored at/)
await run(empty, 'inxt network remove kim --yes')
await run(empty, 'inxt domain dns set shop.example.org note TXT third')
await prints(host, `dig +short @${host.address} note.shop.example.org TXT`, /third/)
await run(empty, 'inxt partner list')
await destroy(lost)
const restore = `inxt edge restore --partner ${partner} --key recovery.key`
await run(lost, `echo ${key} >recovery.key`)
// While the other server lives, the restore has no reason to ask or to block.
assert.doesNotMatch(await run(lost, `${restore} --no-start --data trial`), /is blocked|may come back/)
await destroy(empty)
assert.match(await run(lost, `! ${restore}`), /must take over without[\s\S]*Nothing was changed/)
assert.doesNotMatch(await run(lost, `${restore} --yes`), /cannot withdraw|may come back/)
await prints(host, readSecrets('lee'), /TOKEN/)
assert.match((await host.run(readSecrets('kim'))).stdout, /kim was removed from the team/)
await run(lost, `inxt network take-over --without ${empty.address}`)
await run(lost, `inxt network remove ${empty.address} --yes`)
await run(lost, restore)
await prints(lost, `dig +short @${lost.address} note.shop.example.org TXT`, /third/)
