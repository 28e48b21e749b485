// The rules of an application's site and its further ingresses. No machine runs it, so an open ingress answers 503.

import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeFiles } from '../../client/proxy/publish-rule-files.ts'
import { applicationFile } from '../../edge/sites/applications.ts'
import { siteFilesOf } from '../../features/containers/client/application-sites.ts'
import type { Application } from '../../features/containers/service/application.ts'
import { until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { startTeamNetwork } from './team-network.ts'

const application: Application = {
  version: 3,
  build: 'first',
  machines: [],
  count: 1,
  entrance: { port: 80, health: '' },
  furtherEntrances: [{ name: 'api', service: 'web', port: 81 }],
  services: [
    {
      ...{ name: 'web', image: 'oci:images/web', entrypoint: [], command: [], environment: {} },
      ...{ user: '', workingFolder: '', processors: 1, memoryBytes: 2 ** 25, temporary: [] },
    },
  ],
}

test('a rule closes a further ingress only with consent, and until that is protected too', async () => {
  await using stack = new AsyncDisposableStack()
  const { folder, edges, suffix, invitation, run, json } = await startTeamNetwork(1, stack)
  await json('ada', `network join ${invitation}`)
  const sites = {
    shop: new Map(siteFilesOf('shop')).set(applicationFile, JSON.stringify(application)),
    'shop-api': siteFilesOf('api.shop'),
  }
  for (const [name, files] of Object.entries(sites)) {
    await mkdir(join(folder, name))
    await writeFiles(join(folder, name), files)
    await json('ada', `publish ${name} ${name} --skip-trial`)
  }
  const answers = (status: number, text: RegExp) =>
    until(`the ingress answers ${status}`, 10_000, async () => {
      const response = await fetchSite(edges[0]!, `shop-api.${suffix}`, '/')
      return (response.status === status && text.test(`${response.body}`)) || undefined
    })
  await json('ada', 'rule add shop block --address 192.0.2.1')
  await json('ada', 'rule add shop block --path /.env')
  const refused = await run('ada', 'rule add shop block --except-address 127.0.0.0/8')
  assert.notEqual(refused.code, 0)
  assert.match(refused.stderr, /closes the ingress shop-api/)
  await answers(503, /no machine runs shop/)
  await json('ada', 'rule add shop block --except-address 127.0.0.0/8 --yes')
  await answers(502, /shop-api is less protected than shop/)
  await json('ada', 'rule add shop-api block --except-address 127.0.0.0/8 --yes')
  await answers(503, /no machine runs shop/)
})
