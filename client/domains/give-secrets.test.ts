import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runToEnd } from '../../base/work-in-steps.ts'
import { readChange, type Signing } from '../../resolver/changes/change.ts'
import { dnskeyText } from '../../resolver/changes/change-key.ts'
import { deleteForm, dsTexts, keyRecords } from '../../resolver/changes/key-records.ts'
import { edited, logWith } from '../../resolver/changes/testing-changes.ts'
import {
  builtOf,
  linesIn,
  nowS,
  recordsIn,
  surroundings,
  zoneKey,
} from '../../resolver/changes/testing-surroundings.ts'
import { signingKey } from '../../resolver/dnssec/dnskey.ts'
import { validateZone } from '../../resolver/dnssec/validate-zone.ts'
import { types } from '../../resolver/wire/codes.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { type SigningRequest, signingOf } from './give-secrets.ts'

const log = await logWith()
const [first, second] = [2, 3].map(fill => signingKey(log.apex, true, 15, new Uint8Array(32).fill(fill)))
const entryKey = { isPublished: true, signsKeys: true, signsZone: false, secret: undefined }
const signer = {
  key: zoneKey,
  isPublished: true,
  signsKeys: false,
  signsZone: true,
  isWanted: false,
  secret: undefined,
}

function signingWith(request: Partial<SigningRequest> = {}): Signing {
  return signingOf(log.id, {
    keys: [{ ...entryKey, key: first!, isWanted: true }, signer],
    ...{ otherKeys: [], inherited: [], recipients: [], parentDs: [], withdraws: false, isRequested: true },
    ...{ ttlS: 3600, lifetimeS: 30 * 86_400, nowS, dsFromS: 0 },
    ...request,
  })
}

/** Returns the CDS and CDNSKEY records of a valid zone, and the tags of the keys that have signed the first. */
async function requestOf(signing: Signing, lacksDs = false) {
  const signed = await edited(log, draft => {
    draft.extras.signing = signing
  })
  const { zone } = builtOf(signed, { ...surroundings, lacksDs })
  assert.deepEqual(validateZone(recordsIn(zone), log.apex, nowS).findings, [])
  const signatures = recordsIn(zone).flatMap(({ type, data }) =>
    type === types.RRSIG ? dataText(data, type) : [],
  )
  return {
    data: linesIn(zone).flatMap(line => /^@ \d+ (?:CDS|CDNSKEY) (.*)/.exec(line)?.[1] ?? []),
    tags: signatures.filter(text => text.startsWith('CDS ')).map(text => Number(text.split(' ')[6])),
  }
}

const dataOf = (key: typeof zoneKey): string[] => [dnskeyText(key), ...dsTexts(log.apex, [dnskeyText(key)])]

test('the key-signing keys sign CDS and CDNSKEY, which follow a rollover', async () => {
  assert.deepEqual(await requestOf(signingWith()), { data: dataOf(first!), tags: [first!.tag] })
  const keys = [
    { ...entryKey, key: first!, isWanted: false },
    { ...entryKey, key: second!, isWanted: true },
    signer,
  ]
  assert.deepEqual(await requestOf(signingWith({ keys })), {
    data: dataOf(second!),
    tags: [first!.tag, second!.tag],
  })
})

test('a zone asks for no first DS record until its owner does', async () => {
  const unasked = signingWith({ isRequested: false })
  assert.deepEqual((await requestOf(unasked, true)).data, [])
  assert.deepEqual((await requestOf(unasked, false)).data, dataOf(first!))
  assert.deepEqual((await requestOf(signingWith(), true)).data, dataOf(first!))
  assert.deepEqual(unasked.forParent!.signatures, [], 'edges of release 0.6.0 would publish the sets')
})

test('a zone that release 0.6.0 signed by default has CDS records only beside a known DS record', () => {
  const { isRequested: _, ...signing } = signingWith()
  const hasCds = (note: string) => {
    const body = JSON.stringify({ version: 1, sequence: 99, at: 0, by: 'owner', note, writes: [], signing })
    const stored = runToEnd(log.withVerified([readChange({ body, signature: '' })]))
    return [true, undefined, false].map(lacksDs =>
      keyRecords(stored, lacksDs).some(({ type }) => type === types.CDS),
    )
  }
  assert.deepEqual(hasCds('import'), [false, false, true])
  assert.deepEqual(hasCds('import (part 2 of 2)'), [false, false, true])
  assert.deepEqual(hasCds('sign'), [true, true, true])
})

test('a zone that stops signing asks for no DS record', async () => {
  assert.deepEqual((await requestOf(signingWith({ withdraws: true }))).data, [deleteForm.key, deleteForm.ds])
})

test('no CDS record removes the DS record of another provider', async () => {
  assert.deepEqual((await requestOf(signingWith({ otherKeys: [dnskeyText(second!)] }), true)).data, [])
})

test('a zone that release 0.5.0 signed asks only for its first DS record', async () => {
  const { forParent: _, ...earlier } = signingWith()
  assert.deepEqual(await requestOf(earlier, true), { data: dataOf(first!), tags: [zoneKey.tag] })
  assert.deepEqual((await requestOf(earlier, false)).data, [])
})
