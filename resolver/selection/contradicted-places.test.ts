import assert from 'node:assert/strict'
import { test } from 'node:test'
import { placeOfCountry } from '../../base/geography/countries.ts'
import { contradictedPlaces } from './contradicted-places.ts'

const rttsMs = {
  'fra nyc': 85,
  'lax nyc': 85,
  'bom dxb': 230,
  'bom fra': 120,
  'dxb fra': 125,
  'fra sin': 160,
  'nyc sin': 235,
  'fra jnb': 180,
  'fra sao': 205,
  'jnb sao': 340,
  'jnb sin': 330,
  'sao sin': 340,
  'fra ams': 8,
  'ams nyc': 78,
}
const links = Object.entries(rttsMs).map(([ends, rttMs]) => ({
  ends: ends.split(' ') as [string, string],
  rttMs,
}))

/** A country with `!` is stated by the operator. */
const rows: [what: string, countries: Record<string, string>, contradicted: string[]][] = [
  ['true places', { fra: 'DE', nyc: 'US', sin: 'SG' }, []],
  ['true places with long detours', { fra: 'DE', jnb: 'ZA', sao: 'BR', sin: 'SG' }, []],
  ['too slow for one country', { fra: 'DE', nyc: 'US', sin: 'US' }, ['sin']],
  ['too slow for neighbours', { fra: 'DE', nyc: 'US', sin: 'NL' }, ['sin']],
  ['the coasts of one country', { nyc: 'US', lax: 'US' }, []],
  ['stated places with one slow route', { fra: 'DE!', dxb: 'AE!', bom: 'IN!' }, []],
  ['faster than light', { fra: 'DE', nyc: 'US', ams: 'US' }, ['ams']],
  ['two edges cannot tell which is wrong', { fra: 'DE', sin: 'DE' }, ['fra', 'sin']],
  ['unless one is stated', { fra: 'DE!', sin: 'DE' }, ['sin']],
]
for (const [what, countries, expected] of rows)
  test(what, () => {
    const claims = Object.entries(countries).map(
      ([edge, text]) =>
        [edge, { place: placeOfCountry(text.slice(0, 2))!, isStated: text.endsWith('!') }] as const,
    )
    assert.deepEqual([...contradictedPlaces(new Map(claims), links)].sort(), expected)
  })
