// `npm run test:long -- file-stores`: clients of S3, WebDAV and CalDAV get the same through an edge as through nginx.
// It runs as root, in a network namespace. It needs Debian's nginx, rclone, vdirsyncer and xandikos, and `minio` in
// PATH (conda-forge's minio-server).

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { type Namespace, openNamespace } from './conformance/namespace.ts'
import { invitationFor, startPrivateEdge } from './harness/launcher.ts'
import { inxtPath, outputOf } from './harness/processes.ts'
import { searchPath } from './tools.ts'

process.env['PATH'] = searchPath

const [edge, nginx] = ['10.9.0.1', '10.9.0.2']
const origins = { store: '10.9.0.20', files: '10.9.0.21', calendar: '10.9.0.22' }
const nginxPorts = { store: 8001, files: 8002, calendar: 8003 }
type Site = keyof typeof origins
const sites = Object.keys(origins) as Site[]
const fronts = {
  nginx: (site: Site) => `http://${nginx}:${nginxPorts[site]}`,
  edge: (site: Site) => `http://${site}.cdn.lab`,
}
const [user, password] = ['ann', 'long-enough']
const words = 'Many words. '.repeat(500)

const event = (uid: string, summary: string): string =>
  [
    ...['BEGIN:VCALENDAR', 'VERSION:2.0', 'PRODID:test', 'BEGIN:VEVENT', `UID:${uid}`, `SUMMARY:${summary}`],
    ...['DTSTAMP:20260101T000000Z', 'DTSTART:20260102T100000Z', `DESCRIPTION:${words.trim()}`],
    ...['END:VEVENT', 'END:VCALENDAR', ''],
  ].join('\r\n')

describe('file stores behind a proxy, with real clients', () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  const program = `${process.execPath} ${inxtPath}`
  const variables = (): string[] => ['-i', `PATH=${searchPath}`, `HOME=${namespace.folder}`, 'NO_COLOR=1']
  const shell = (line: string): string[] => [...variables(), 'sh', '-ec', line]
  const start = (label: string, line: string) => namespace.start(label, 'env', shell(`exec ${line}`))

  async function type(line: string): Promise<string> {
    return outputOf(await namespace.run('env', shell(line), 120_000), line)
  }

  async function startServers(): Promise<void> {
    await type('mkdir store files sent')
    const account = `MINIO_ROOT_USER=${user} MINIO_ROOT_PASSWORD=${password} MINIO_BROWSER=off MINIO_UPDATE=off`
    await start('minio', `env ${account} minio server store --address ${origins.store}:80`)
    await start('webdav', `rclone serve webdav files --addr ${origins.files}:80`)
    await start('xandikos', `xandikos -d calendar --defaults -l ${origins.calendar} -p 80`)
    const servers = sites.map(
      site =>
        `server { listen ${nginx}:${nginxPorts[site]}; location / { proxy_pass http://${origins[site]}; } }`,
    )
    const settings = 'access_log off; client_body_temp_path body; proxy_set_header Host $http_host;'
    const main = 'daemon off; master_process off; pid nginx.pid; events {}'
    await namespace.file('nginx.conf', `${main}\nhttp { ${settings}\n${servers.join('\n')} }`)
    await start('nginx', 'nginx -p "$PWD" -e stderr -c nginx.conf')
  }

  before(async () => {
    namespace = await openNamespace([edge, nginx, ...Object.values(origins)], edge, stack)
    await startServers()
    const launch = { cwd: namespace.folder, inside: [...namespace.launch.inside, 'env', ...variables()] }
    const options = { ...launch, address: edge, data: 'edge', set: ['origin.privateNetworks=10.9.0.0/24'] }
    const founder = await startPrivateEdge('network create --domain cdn.lab --authority none', options)
    const invitation = await invitationFor('publisher', stack.use(founder))
    await type(`${program} network join ${invitation}`)
    for (const site of sites) {
      await type(`${program} proxy ${site} http://${origins[site]}`)
      await type(`curl -sS -o /dev/null --retry 60 --retry-delay 1 --retry-connrefused ${origins[site]}`)
    }
    for (const ending of ['txt', 'html', 'css', 'js', 'json', 'svg'])
      await namespace.file(`sent/a.${ending}`, words)
    await type('gzip -k sent/a.txt')
  })
  after(() => stack.disposeAsync())

  /** Reads a file as a client that accepts gzip. Returns its tag, and the statuses of two saves with that tag. */
  async function saveTwice(url: string, mediaType: string, file: string) {
    const head = await type(`curl -sSf --compressed -D - -o /dev/null ${url}`)
    const tag = /^etag: (.*?)\r/im.exec(head)![1]
    const fields = `-H 'If-Match: ${tag}' -H 'Content-Type: ${mediaType}'`
    const save = () => type(`curl -sS -T ${file} ${fields} -o /dev/null -w '%{http_code}' ${url}`)
    return { tag, statuses: [await save(), await save()] }
  }

  for (const [front, urlOf] of Object.entries(fronts)) {
    const copiesBothWays = async (remote: string): Promise<void> => {
      await type(`rclone copy sent ${remote}`)
      await type(`rm -rf received; rclone copy ${remote} received; diff -r sent received`)
      await type(
        `rclone moveto ${remote}/a.txt ${remote}/b.txt; rclone cat ${remote}/b.txt | cmp - sent/a.txt`,
      )
      assert.equal(await type(`rclone cat --offset 5 --count 5 ${remote}/b.txt`), 'words')
    }
    const store = `provider=Minio,access_key_id=${user},secret_access_key=${password}`

    test(`${front}: rclone copies to and from S3`, () =>
      copiesBothWays(`":s3,${store},endpoint='${urlOf('store')}':${front}"`))

    test(`${front}: rclone copies to and from WebDAV`, () =>
      copiesBothWays(`":webdav,url='${urlOf('files')}':${front}"`))

    test(`${front}: a page in S3 keeps the tag of its listing`, async () => {
      const signed = `curl -sSf --compressed --aws-sigv4 aws:amz:us-east-1:s3 -u ${user}:${password}`
      const head = await type(`${signed} -D - -o /dev/null ${urlOf('store')}/${front}/a.html`)
      assert.equal(/^etag: "(.*)"/im.exec(head)![1], (await type('md5sum sent/a.html')).slice(0, 32))
    })

    test(`${front}: vdirsyncer carries changes between two devices, and an outdated save fails`, async () => {
      const calendar = `${urlOf('calendar')}/user/calendars/calendar`
      const sync = (device: string) => type(`vdirsyncer -c ${front}-${device}.conf sync`)
      for (const device of ['a', 'b']) {
        const folder = join(namespace.folder, `${front}-${device}`)
        const lines = [
          ...['[general]', `status_path = "${folder}.status"`],
          ...['[pair both]', 'a = "here"', 'b = "there"', 'collections = null'],
          ...['[storage here]', 'type = "filesystem"', `path = "${folder}"`, 'fileext = ".ics"'],
          ...['[storage there]', 'type = "caldav"', `url = "${calendar}/"`],
        ]
        await namespace.file(`${front}-${device}.conf`, lines.join('\n'))
        await type(`mkdir ${folder}; vdirsyncer -c ${front}-${device}.conf discover`)
      }
      await namespace.file(`${front}-a/${front}.ics`, event(front, 'first'))
      await sync('a')
      await sync('b')
      await namespace.file(`${front}-b/${front}.ics`, event(front, 'second'))
      await sync('b')
      await sync('a')
      assert.match(await type(`cat ${front}-a/${front}.ics`), /SUMMARY:second/)
      const third = await namespace.file('third.ics', event(front, 'third'))
      const { tag, statuses } = await saveTwice(`${calendar}/${front}.ics`, 'text/calendar', third)
      assert.deepEqual(statuses, ['204', '412'], tag)
      await sync('a')
      assert.match(await type(`cat ${front}-a/${front}.ics`), /SUMMARY:third/)
    })
  }

  test('edge: a save succeeds with the tag of a compressed response', async () => {
    const rules = { origins: { [`http://${origins.calendar}`]: { compress: true } } }
    await type(
      `${program} proxy calendar --rules ${await namespace.file('rules.json', JSON.stringify(rules))}`,
    )
    const url = `${fronts.edge('calendar')}/user/calendars/calendar/edge.ics`
    const fourth = await namespace.file('fourth.ics', event('edge', 'fourth'))
    const { tag, statuses } = await saveTwice(url, 'text/calendar', fourth)
    assert.match(tag!, /-inxt-(br|gzip)"$/)
    assert.deepEqual(statuses, ['204', '412'])
  })
})
