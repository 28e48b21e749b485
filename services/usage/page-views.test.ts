import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyResponse } from '../../edge/semantics/message.ts'
import { countPageView, mayBePage, noPageViews } from './page-views.ts'

const firefox = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0'
const navigation = { 'User-Agent': firefox, Accept: 'text/html,*/*;q=0.8' }

function countsOf(requests: readonly Record<string, string>[], status = 200, type = 'text/html') {
  const counts = noPageViews()
  const response = emptyResponse(status, type === '' ? [] : [['Content-Type', type]])
  for (const fields of mayBePage(response) ? requests : [])
    countPageView(counts, 'shop.inxt', '192.0.2.1', Object.entries({ ...navigation, ...fields }), response)
  return counts
}

test('a page view is a page that a browser shows', () => {
  assert.equal(countsOf([{}], 200, 'Text/HTML; charset=utf-8').views, 1)
  assert.equal(countsOf([{}, { Accept: '*/*' }], 304, '').views, 1)
  assert.equal(countsOf([{}], 200, 'text/css').views, 0)
  for (const status of [206, 301, 403, 404, 502]) assert.equal(countsOf([{}], status).views, 0)
  const unseen = countsOf([
    { 'Sec-Purpose': 'prefetch' },
    { Accept: 'image/avif,*/*' },
    { Accept: '*/*', 'Sec-Fetch-Dest': 'empty' },
    ...['inxt-smoke-test', 'inxt-health-check', 'inxt-probe'].map(agent => ({ 'User-Agent': agent })),
  ])
  assert.deepEqual(unseen, noPageViews())
})

test('bots are no visitors, and their referrers are not counted', () => {
  const agents = [
    '',
    'curl/8.5.0',
    'Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)',
  ]
  const counts = countsOf(agents.map(agent => ({ 'User-Agent': agent, Referer: 'https://spam.example/' })))
  assert.deepEqual(counts, { ...noPageViews(), botViews: agents.length })
})

test('two browsers behind one address are two visitors', () => {
  const { views, visitors } = countsOf([{}, {}, { 'User-Agent': firefox.replaceAll('140', '141') }])
  assert.deepEqual([views, visitors.get('192.0.2.1')!.size], [3, 2])
})

test('a referrer is only a domain name', () => {
  const urls = [
    'https://News.example/item?token=secret',
    'https://user:secret@news.example.:8443',
    'https://shop.inxt.example/',
    'android-app://com.example.mail/',
    'https://shop.inxt/cart',
    'http://192.0.2.1/',
    'http://[2001:db8::1]/',
    'x://=cmd()/',
    `https://${'a'.repeat(300)}/`,
    '/relative',
  ]
  assert.deepEqual(Object.fromEntries(countsOf(urls.map(Referer => ({ Referer }))).referrers), {
    'news.example': 2,
    'shop.inxt.example': 1,
    'com.example.mail': 1,
  })
})

test('a referrer with a huge host is not parsed', t => {
  const parse = t.mock.method(URL, 'parse')
  const host = Array.from({ length: 5000 }, (_, i) => String.fromCodePoint(0x4e00 + i)).join('')
  const { views, referrers } = countsOf([{ Referer: `https://${encodeURIComponent(host)}/` }])
  assert.deepEqual([views, referrers.size, parse.mock.callCount()], [1, 0, 0])
})
