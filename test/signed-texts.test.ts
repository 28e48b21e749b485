// Released commands, edges and stored signatures depend on every byte of these texts, and on these tolerances.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isJustSigned } from '../base/signed-texts.ts'
import { orderText } from '../features/containers/api.ts'
import { admissionText } from '../features/discovery/service/discovery-admission.ts'
import { statementText } from '../features/payments/api.ts'
import { recoveryText } from '../features/stores/api/recovery.ts'
import { askForEdgeDefaults, noEdgeDefaults } from '../registry-contract/built-in/new-edge-defaults.ts'
import { deviceText } from '../registry-contract/names/devices.ts'
import { noteOfAccount, permitText, pinSource } from '../registry-contract/signed/pinning-key.ts'
import { linkText } from '../registry-contract/signed/preview-link.ts'
import { purgeKeyText } from '../registry-contract/signed/purge-key.ts'
import { passwordText } from '../registry-contract/signed/redis-password.ts'
import { secretText } from '../registry-contract/signed/site-secret.ts'
import { grantText } from '../registry-contract/signed/upload-grant.ts'
import { noteText } from '../registry-contract/signed/version-note.ts'
import { certificateText, changeText } from '../resolver/changes/change.ts'
import { offerText } from '../services/handover/api.ts'
import { receiptText } from '../services/publish/api/publication-receipt.ts'

const [network, name, at] = ['1:0xaa', 'shop', 1_700_000_000_000]
const grant = (root: string): string => grantText({ name, root, untilAt: at })
const versions = [
  { root: 'new', branch: 'main', commit: 'c0', isModified: false, message: 'a\nb' },
  { root: 'old' },
]
const receipt = {
  chainId: 1,
  host: 'shop.inxt',
  root: 'cid',
  sequence: 0,
  storesAll: false,
  signedAt: at,
  peerKey: '0x01',
}

function pinText(pin?: { cid: string }): string {
  let signed = ''
  noteOfAccount({ network, name }, pinSource('k'), { at, pin }, text => (signed = text))
  return signed
}

async function defaultsText(): Promise<string> {
  let signed = ''
  await askForEdgeDefaults(
    { call: async () => noEdgeDefaults },
    7,
    { sign: async text => (signed = text) },
    at,
  )
  return signed
}

test('signed texts keep their bytes', async () => {
  const rows = [
    [deviceText('0xaa'), 'INXT device\naccount: 0xaa'],
    [grant('statistics'), 'INXT statistics\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('functionlogs'), 'INXT logs\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('secretnames'), 'INXT secret names\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('storedvalues'), 'INXT stored values\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('siteactivity'), 'INXT history\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('lastkeyuses'), 'INXT use of keys\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('readversions'), 'INXT read versions\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('notifications'), 'INXT notifications\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('liftingbans'), 'INXT lift bans\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('testsignin'), 'INXT test of a sign-in service\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('trialcid'), 'INXT trial\nname: shop\nroot: cid\nuntil: 2023-11-14T22:13:20.000Z'],
    [grant('cid'), 'INXT upload\nname: shop\nroot: cid\nuntil: 2023-11-14T22:13:20.000Z'],
    [
      grant(`command${'0'.repeat(64)}`),
      'INXT command\nname: shop\ncommand: 0000000000000000000000000000000000000000000000000000000000000000\n' +
        'until: 2023-11-14T22:13:20.000Z',
    ],
    [
      grantText({ name, root: 'functionlogs', untilAt: at, holder: { network, key: 'k' } }),
      'INXT logs\nname: shop\nuntil: 2023-11-14T22:13:20.000Z\nnetwork: 1:0xaa\nholder: k',
    ],
    [
      orderText(network, name, { root: 'cid', service: '', action: 'stop', at }),
      'INXT order for services\nnetwork: 1:0xaa\nname: shop\nversion: cid\nservice: *\naction: stop\n' +
        'at: 2023-11-14T22:13:20.000Z',
    ],
    [
      orderText(network, name, { root: 'cid', service: 'web', action: 'start', at }),
      'INXT order for services\nnetwork: 1:0xaa\nname: shop\nversion: cid\nservice: web\naction: start\n' +
        'at: 2023-11-14T22:13:20.000Z',
    ],
    [statementText(network, 'k'), 'INXT statements of use\nnetwork: 1:0xaa\nholder: k'],
    [
      receiptText({ ...receipt, block: { number: 5, hash: '0x02' } }),
      'INXT receipt\nchain: 1\nsite: shop.inxt\nversion: cid\nchange: 0\nblock: 5 0x02\nstores all: no\n' +
        'signed: 2023-11-14T22:13:20.000Z\nedge: 0x01',
    ],
    [await defaultsText(), 'INXT: show the settings for a new edge\nchain: 7\ntime: 1700000000000'],
    [permitText({ network, name }, 'k'), 'INXT pinning key\nnetwork: 1:0xaa\nname: shop\nkey: k'],
    [
      pinText({ cid: 'cid' }),
      'INXT pin\nnetwork: 1:0xaa\nname: shop\nat: 1700000000000\npin: ["cid",null,null,null]\nkey: k',
    ],
    [
      pinText(),
      'INXT pin\nnetwork: 1:0xaa\nname: shop\nat: 1700000000000\npin: [null,null,null,null]\nkey: k',
    ],
    [
      linkText({ network, hostLabel: 'main--shop', generation: 0 }),
      'INXT preview link\nnetwork: 1:0xaa\npreview: main--shop\ngeneration: 0',
    ],
    [
      purgeKeyText({ network, name, untilS: at / 1000, generation: 0 }),
      'INXT purge key\nnetwork: 1:0xaa\nname: shop\nuntil: 2023-11-14T22:13:20.000Z\ngeneration: 0',
    ],
    [
      noteText(network, name, { at, isPreview: false, versions }),
      'INXT kept versions\nname: shop\nnetwork: 1:0xaa\nat: 2023-11-14T22:13:20.000Z\n' +
        'version: new {"branch":"main","commit":"c0","isModified":false,"message":"a\\nb"}\nversion: old {}',
    ],
    [
      noteText(network, name, { at, isPreview: true, versions: [] }),
      'INXT preview\nname: shop\nnetwork: 1:0xaa\nat: 2023-11-14T22:13:20.000Z',
    ],
    [
      changeText({ network, domain: 'example.org', owner: '0x03' }, 'id'),
      'INXT change of DNS records\nnetwork: 1:0xaa\ndomain: example.org\nowner: 0x03\nchange: id',
    ],
    [certificateText(network, 'k'), 'INXT key for changes of DNS records\nnetwork: 1:0xaa\nkey: k'],
    [admissionText(name, 'k', at), 'INXT services\nname: shop\nkey: k\nuntil: 2023-11-14T22:13:20.000Z'],
    [
      secretText(name, { key: 'TOKEN', value: 'v', at, network }),
      'INXT secret\nname: shop\nsecret: TOKEN\n' +
        'value: 4c94485e0c21ae6c41ce1dfe7b6bfaceea5ab68e40a2476f50208e526f506080\nat: 2023-11-14T22:13:20.000Z\n' +
        'network: 1:0xaa',
    ],
    [
      secretText(name, { key: 'TOKEN', value: null, at }),
      'INXT secret\nname: shop\nsecret: TOKEN\nvalue: removed\nat: 2023-11-14T22:13:20.000Z',
    ],
    [
      offerText(network, name, { to: '0x03', at }),
      'INXT hand-over of data\nnetwork: 1:0xaa\nname: shop\nto: 0x03\nat: 2023-11-14T22:13:20.000Z',
    ],
    [
      offerText(network, name, { to: null, at }),
      'INXT hand-over of data\nnetwork: 1:0xaa\nname: shop\nto: nobody\nat: 2023-11-14T22:13:20.000Z',
    ],
    [
      recoveryText(network, name, '192.0.2.1', at),
      'INXT recovery of a store\nnetwork: 1:0xaa\nname: shop\nedge: 192.0.2.1\nat: 2023-11-14T22:13:20.000Z',
    ],
    [passwordText({ name, untilAt: at }), 'INXT values\nname: shop\nuntil: 2023-11-14T22:13:20.000Z'],
    [
      passwordText({ name, untilAt: at, binding: { network, edge: undefined, generation: 0 } }),
      'INXT values\nname: shop\nuntil: 2023-11-14T22:13:20.000Z\nnetwork: 1:0xaa\nedge: any\ngeneration: 0',
    ],
    [
      passwordText({ name, untilAt: at, binding: { network, edge: 'e', generation: 2 } }),
      'INXT values\nname: shop\nuntil: 2023-11-14T22:13:20.000Z\nnetwork: 1:0xaa\nedge: e\ngeneration: 2',
    ],
  ]
  for (const [text, released] of rows) assert.equal(text, released)
})

test('each request keeps its tolerance for clocks, in both directions', () => {
  const minutes = [
    ['request to the own edge', 1],
    ['recovery of a store', 2],
    ['order for services', 5],
    ['request of a peer over HTTP', 5],
    ['hand-over of data', 10],
    ['settings for a new edge', 10],
  ] as const
  for (const [kind, count] of minutes) {
    const times = [
      at - count * 60_000,
      at + count * 60_000,
      at - count * 60_000 - 1,
      at + count * 60_000 + 1,
      Number.NaN,
    ]
    assert.deepEqual(
      times.map(signedAt => isJustSigned(kind, signedAt, at)),
      [true, true, false, false, false],
      kind,
    )
  }
})
