// An edge and the commands of today show what each recorded release showed of its private network. The edge has no
// Redis, so released-stores.test.ts checks the key-value store and the function that reads it.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, before, describe, test } from 'node:test'
import { connect } from 'node:tls'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { eventually } from '../../base/io/eventually.ts'
import { damageFile } from '../../base/io/testing-damage.ts'
import { programVersion } from '../../base/io/version.ts'
import { offerEdgeSecretAt } from '../../client/server/offer-edge-secret.ts'
import { withSettings } from '../../config/edit-settings.ts'
import { installedCountryFile } from '../../services/io/country-file.ts'
import { folderFormat, readFormatMark } from '../../services/io/folder-format.ts'
import { lostIn } from '../releases/compare-json.ts'
import { releasesWith } from '../releases/recordings.ts'
import { unlisted } from '../releases/removed-names.ts'
import * as sample from '../releases/sample-network.ts'
import { needsEngine, openReleasedNetwork, type ReleasedNetwork } from './released-network.ts'

/** A counter appears with its first event, and only some builds know their commit. */
const transient = /\/inxt\/status response\.(counts\.|commit:)/

for (const version of releasesWith('data.tar.gz'))
  describe(`the network of release ${version}`, () => {
    const stack = new AsyncDisposableStack()
    let network: ReleasedNetwork
    const visit = () => sample.visitNetwork(network.recorded('release.json').previewUrl, sample.staticPaths)

    before(async () => {
      network = await openReleasedNetwork(version, { engine: 'off' }, stack)
    })
    after(() => stack.disposeAsync())

    test('visitors get the site with its rules and preview', async () => {
      const { visits } = network.recorded('release.json')
      delete visits[`http://shop.${sample.suffix}${sample.functionPath}`]
      assert.deepEqual(await visit(), visits)
    })

    test('commands print the same data and fields', async () => {
      assert.deepEqual(await network.lostOutputs(line => !needsEngine(line)), [])
    })

    if (releasesWith('routes.txt').includes(version))
      test('responses have the same fields', async () => {
        const responses = await sample.callPublicRoutes(network.folder)
        const lost = Object.entries(network.recorded('responses.json')).flatMap(([route, json]) =>
          lostIn(json, responses[route], () => false, `route ${route} response`),
        )
        assert.deepEqual(
          unlisted(lost).filter(line => !transient.test(line)),
          [],
        )
      })

    test('data and settings are converted, and only releases up to 0.5.0 leave origins unchecked', async () => {
      const data = join(network.folder, 'edge')
      assert.deepEqual(await readFormatMark(data), {
        version: folderFormat,
        // The data of 0.10.0 has the present format, so its mark stays.
        writtenBy: version === '0.10.0' ? version : programVersion().version,
      })
      assert.match(await readFile(join(data, 'edge.json'), 'utf8'), /"dns.rrl.slip": 3/)
      // Only a conversion writes this file.
      const file = join(data, 'kept-defaults.json')
      const kept = existsSync(file) ? JSON.parse(await readFile(file, 'utf8')) : {}
      assert.equal(kept['origin.defaultCheck'], ['0.4.0', '0.5.0'].includes(version) ? 'off' : undefined)
    })

    test('the members keep their roles, and the first version can be made live again', async () => {
      await assert.rejects(network.run('ben', 'rollback shop --yes'), /viewer/)
      await network.run('ada', 'rollback shop --yes')
      assert.equal((await visit())[`http://shop.${sample.suffix}/`], 'the first version')
    })

    if (version === '0.6.0') testBadStarts(() => network)
  })

async function problems(): Promise<string> {
  const { problems = [] } = await callEdge(sample.edge, edgeApi.status)
  return problems.map(({ kind, what }) => `${kind}: ${what}`).join('\n')
}

/** Restarts the server with wrong settings and damaged files. */
function testBadStarts(network: () => ReleasedNetwork): void {
  const at = (file: string): string => join(network().folder, 'edge', file)
  const visit = () => sample.visitNetwork(network().recorded('release.json').previewUrl, sample.staticPaths)
  const run = (line: string) => network().run('ada', line)
  const onServer = (line: string) => network().run('server', `${line} --data ${at('')}`)

  test('the edge starts with a typo, a cut chain and damaged notes, names them, and loses nothing', async () => {
    offerEdgeSecretAt(at(''), sample.edge)
    const visits = await visit()
    await network().edge.stop()
    const [settings, blocks] = [await readFile(at('edge.json')), await readFile(at('chain/blocks'))]
    await writeFile(at('edge.json'), '{ "certificates.externalAccount": s3cret }')
    for (const file of ['chain/blocks', 'registry.bin', 'chosen-addresses.json'])
      await damageFile(at(file), 'a cut')
    const edge = await network().resume()
    assert.deepEqual(await visit(), visits)
    assert.ok(blocks.equals((await readFile(at('chain/blocks'))).subarray(0, blocks.length)))
    assert.match(edge.output(), /registry\.bin: .*rebuilt from the chain/)
    await eventually('the note is named', async () =>
      /chosen-addresses.json was damaged, so/.test(await problems()),
    )
    assert.match(await problems(), /^repaired: chain\/blocks/m)
    assert.match(await problems(), /^file: the settings are not applied .*edge\.json: not JSON\)/m)
    assert.doesNotMatch(await problems(), /s3cret|^damage/m)
    await assert.rejects(onServer('doctor'), /not JSON/)
    await writeFile(at('edge.json'), settings)
    edge.child.kill('SIGHUP')
    await eventually('the problem ends', async () => !/^file/m.test(await problems()))
  })

  test('the edge starts without the files of settings that have worked, names them, and takes them back', async () => {
    const [deny, map, countries, chain, key] = [
      at('../deny'),
      at('../map'),
      at('../countries'),
      at('../chain'),
      at('../key'),
    ]
    const files = {
      'content.denyLists': deny,
      'clients.map': map,
      'clients.countries': countries,
      'dns.certificateFile': chain,
      'dns.keyFile': key,
    }
    const writeFiles = async (): Promise<void> => {
      await writeFile(deny, '/ipns/shop/refused\n')
      await writeFile(map, `192.0.2.0/24 = ${sample.edge.address}\n`)
      await symlink(installedCountryFile()!, countries)
      const words = 'req -x509 -newkey ed25519 -nodes -subj /CN=dns'.split(' ')
      execFileSync('openssl', [...words, '-keyout', key, '-out', chain], { stdio: 'ignore' })
    }
    const settings = await readFile(at('edge.json'), 'utf8')
    await writeFiles()
    await network().edge.stop()
    await writeFile(at('edge.json'), withSettings(settings, { ...files, 'dns.tlsPort': 8853 }))
    await (await network().resume()).stop()
    for (const file of [deny, countries, key]) await rm(file)
    for (const file of [map, chain]) await writeFile(file, 'damaged\n')
    const edge = await network().resume()
    const status = await callEdge(sample.edge, edgeApi.status)
    const named = status.problems?.find(({ kind }) => kind === 'file')?.subjects
    assert.deepEqual(new Set(named), new Set([...Object.keys(files), 'deny lists']))
    assert.match(edge.output(), /"rules":1\b.*the deny list is in effect/)
    await writeFiles()
    await eventually('the problem ends', async () => !/^file/m.test(await problems()))
    await eventually('DNS over TLS has its certificate', () => {
      const socket = connect({ host: sample.edge.address, port: 8853, rejectUnauthorized: false })
      return once(socket, 'secureConnect')
        .then(
          () => true,
          () => false,
        )
        .finally(() => socket.destroy())
    })
    await writeFile(at('edge.json'), settings)
  })

  test('a block store that cannot be written is a problem, and databases still accept writes', async () => {
    await rename(at('blocks/half'), at('blocks/away'))
    await eventually('the folder is named', async () =>
      /^disk: .*blocks cannot be written/m.test(await problems()),
    )
    await run('db query "CREATE TABLE notes(text)" shop --database shop')
    await rename(at('blocks/away'), at('blocks/half'))
    await eventually('the problem ends', async () => !/^disk/m.test(await problems()))
  })

  test('lost blocks stop changes, never bring back an earlier state, and a repair keeps the databases', async () => {
    const backup = join(network().folder, 'backup.tar.gz')
    await onServer(`edge backup ${backup}`)
    await run(`rollback shop ${network().recorded('outputs.json')['name show shop'].content} --yes`)
    await run(`db query "INSERT INTO goods VALUES ('later', 1)" shop --database shop`)
    await run('rule add shop block --path /staff/* --yes')
    const [visits, rules] = [await visit(), await run('rule list shop')]
    await network().edge.stop()
    await damageFile(at('chain/blocks'), 'a cut', 0.999)
    {
      // Release 0.6.0 kept no second copy.
      using database = new DatabaseSync(at('chain/state.sqlite'))
      database.exec('DROP TABLE lines')
    }
    await network().resume()
    assert.deepEqual(await visit(), visits)
    await assert.rejects(run('network invite viewer'), /chain\/blocks is damaged/)
    await assert.rejects(onServer('edge repair --accept-loss --yes'), /use --from/)

    await network().edge.stop()
    await rm(at('chain/state.sqlite'))
    await assert.rejects(network().resume(), /block \d+ is missing.*edge repair --from/s)
    await onServer(`edge repair --from ${backup} --yes`)
    await network().resume()
    assert.equal((await visit())[`http://shop.${sample.suffix}/`], 'the first version')
    assert.match(JSON.stringify(await run('db query "SELECT * FROM goods" shop --database shop')), /later/)
    assert.deepEqual(await run('rule list shop'), rules)
    await run('network invite viewer')
    assert.doesNotMatch(await problems(), /^damage/m)
  })
}
