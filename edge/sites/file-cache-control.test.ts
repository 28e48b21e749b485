import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isHashed } from './file-cache-control.ts'

const hashed = [
  'app.3f9a1c2b.js',
  'static/js/main.3f9a1c2b.chunk.js',
  'main.3f9a1c2b3f9a1c2b3f9a.css',
  'main.3f9a1c2b.js.map',
  'assets/index-BqX1a9Zc.js',
  'assets/logo-D8fj2Kp_.svg',
  'chunk-4XZKQWER.js',
  'font.2a1B3c4D.woff2',
  'vendor-5d41402abc4b2a76b9719d911017c592.js',
  '_app/immutable/entry/start.BqX1.js',
  '_next/static/chunks/pages/index.js',
  '_astro/hoisted.Cx9x.js',
  '_nuxt/DlAUqK2U.js',
  'assets/guide.md.BqX1a9Zc.lean.js',
  'assets/js/runtime~main.3f9a1c2b.js',
  'assets/files/manual-5d41402abc4b2a76b9719d911017c592.pdf',
  'static/media/logo.6ce24c58023cc2f8fd88.svg',
  `css/main.min.${'3f9a1c2b'.repeat(16)}.css`,
]

const named = [
  'app.js',
  'index-BqX1.js',
  'jquery-3.7.1.min.js',
  'photo-20240115.jpg',
  'IMG_20240115.jpg',
  'logo-facebook.svg',
  'logo-deadbeef.svg',
  'widget-HomePage.js',
  'widget-MyAppBar.js',
  'font-Awesome5.woff2',
  'chapter-Version12.pdf',
  'release-1234567890.zip',
  'icon-MacOSX10.png',
  '3f9a1c2b.js',
  'page.3f9a1c2b.html',
  'manifest.3f9a1c2b.json',
  '_app/version.json',
  '_next/data/build/index.json',
  'README',
  '',
]

test('names with a content hash', () => {
  for (const path of hashed) assert.equal(isHashed(path.split('/')), true, path)
})

test('names that people give, in any folder', () => {
  const names = `Report-FY2025Q3.pdf price-list-2026Spring.pdf datasheet-STM32F407.pdf banner-Summer2x.png
    chart-FY2025Q3.png data-FY2025Q3.js style-20250101a.css menu-01dec2025.jpg firmware-3f9a1c2b.bin
    photo-DSC0042a.jpg logo-v2FinalB.svg hero-XL-2x-v2.webp shot-iPhone15.png form-W9a2B3c4.pdf
    theme-Dark2Blue.css wall-1920x1080HD.jpg scan-123e4567-e89b-12d3-a456-4266141740ab.png
    index-Homepage.js index-DarkMode.css index-IE11-fix.css index-FY2025Q3.js jquery.jPlayer2.js app-i18nUtil.js
    app-S3Upload.js chart-Q1_sales.png chart-H1report.png cover-A4_print.png logo-CMYK_blk.png Museo-W01XBold.woff
    house-facade01.jpg menu-cafe2025.jpg report-2025dec31.png item-a1234567.jpg style-01012025a.css`
  for (const name of names.split(/\s+/))
    for (const folder of [[], ['assets'], ['static', 'img']])
      assert.equal(isHashed([...folder, name]), false, [...folder, name].join('/'))
})

test('names that only look like it', () => {
  for (const path of named) assert.equal(isHashed(path.split('/')), false, path)
})
