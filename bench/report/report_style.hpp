// The style sheet of a benchmark's report, light and dark. c0 to c7 are the colours of bars and curves.
#pragma once

namespace breakwater::bench {

inline constexpr const char* kChartStyle = R"(
:root { --back: #fdfdfb; --ink: #1d2329; --soft: #5b6670; --line: #d9dee2;
  --c0: #1f5f99; --c1: #b85c12; --c2: #7a5aa6; --c3: #4e8f3a;
  --c4: #b23a48; --c5: #2a9d8f; --c6: #8a939b; --c7: #8a6d3b; }
@media (prefers-color-scheme: dark) { :root { --back: #14181c; --ink: #e4e8eb; --soft: #9aa5ae; --line: #333b42;
  --c0: #6aa9e0; --c1: #e6964f; --c2: #b49ae0; --c3: #86c46f;
  --c4: #e37b86; --c5: #62cfc2; --c6: #7d8790; --c7: #c7a76c; } }
svg { font: 13px system-ui, sans-serif; color: var(--ink); fill: currentColor; } line { stroke: currentColor; }
.c0 { color: var(--c0); } .c1 { color: var(--c1); } .c2 { color: var(--c2); } .c3 { color: var(--c3); }
.c4 { color: var(--c4); } .c5 { color: var(--c5); } .c6 { color: var(--c6); } .c7 { color: var(--c7); }
.note { color: var(--soft); } .grid { color: var(--line); } .back { color: var(--back); }
.thick { stroke-width: 2; } .pale { opacity: 0.5; } .faint { opacity: 0.18; } .bold { font-weight: 600; }
.heading { font-size: 17px; font-weight: 600; }
.halo { stroke: var(--back); stroke-width: 3; paint-order: stroke; }
)";

inline constexpr const char* kPageStyle = R"(
:root { color-scheme: light dark; }
body { background: var(--back); color: var(--ink); font: 16px/1.5 system-ui, sans-serif; margin: 0; }
main { max-width: 960px; margin: 0 auto; padding: 1rem; overflow-wrap: break-word; }
h1 { margin: 0.5rem 0; line-height: 1.2; } h2 { margin: 2.2rem 0 0; line-height: 1.25; }
.numbers { display: grid; grid-template-columns: repeat(auto-fit, minmax(14rem, 1fr)); gap: 0.8rem; margin: 1.2rem 0; }
.numbers div { border: 1px solid var(--line); border-radius: 8px; padding: 0.7rem 1rem; }
.numbers strong { display: block; font-size: 3.2rem; line-height: 1.15; color: var(--c0); }
.numbers small { font-size: 13px; margin-top: 0.3rem; }
.answer { font-size: 1.3rem; line-height: 1.35; margin: 0.8rem 0; }
.warning { border-left: 4px solid var(--c6); padding-left: 0.8rem; } p.note { font-size: 14px; }
figure { margin: 1rem 0; } svg { display: block; overflow: visible; }
.wide { overflow-x: auto; }
table { width: 100%; border-collapse: collapse; font-size: 14px; line-height: 1.3; }
th, td { text-align: right; padding: 0.35rem 0.5rem; border-bottom: 1px solid var(--line); }
th { color: var(--soft); vertical-align: bottom; } td { white-space: nowrap; vertical-align: top; }
small { display: block; color: var(--soft); font-size: 12px; font-weight: normal; }
tr > :first-child { text-align: left; white-space: normal; padding-left: 0; position: sticky; left: 0;
  background: var(--back); }
tr:not(.point, .remark) > td:first-child { white-space: nowrap; }
.point td, .remark td { border: 0; } .point td { font-weight: 600; padding-top: 1.2rem; }
.remark td { color: var(--soft); padding: 0.15rem 0; } td div { position: sticky; left: 0; max-width: min(58rem, 88vw); }
dl { display: grid; grid-template-columns: fit-content(35%) minmax(0, 1fr); gap: 0.3rem 1rem; font-size: 14px; }
dt { color: var(--soft); } dd { margin: 0; }
@media (max-width: 600px) { h1 { font-size: 1.5rem; } h2 { font-size: 1.25rem; } .answer { font-size: 1.1rem; }
  .minor { display: none; } table { font-size: 13px; } th, td { padding: 0.35rem 0.3rem; } svg { font-size: 12px; } }
)";

}  // namespace breakwater::bench
