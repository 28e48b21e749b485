// The chart library passes the language of the browser to Intl as it loads. That throws for tags such as
// "en-US@posix", which Chromium reports on a Linux without a locale, and the page would stay empty.

try {
  Intl.getCanonicalLocales(navigator.language)
} catch {
  Object.defineProperty(navigator, 'language', { value: 'en' })
}
