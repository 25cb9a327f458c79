#!/bin/sh
# Version: dygraphs 2.2.1 from npm.
# Behaviour: xRangePad widens the x range of a visible chart. If the window is resized while the chart is hidden, the same
# option narrows the range instead, so that it leaves out most of the data. The padding is divided by the plot's width,
# which is then negative. rightGap also leaves a margin, and keeps the range.
# This script needs npm and chromium.
# Output seen, for data from 0 to 100:
#   xRangePad: visible -5 to 105, hidden 39 to 61; rightGap: visible 0 to 100, hidden 0 to 100
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix . dygraphs@2.2.1

cat >page.html <<'END'
<!doctype html><body><script src="node_modules/dygraphs/dist/dygraph.min.js"></script><script>
document.title = ["xRangePad", "rightGap"].map((option) => {
  const box = document.body.appendChild(document.createElement("div"));
  box.style = "width: 500px; height: 200px";
  const chart = new Dygraph(box, [[0, 1], [50, 2], [100, 3]], { labels: ["x", "y"], [option]: 24 });
  const range = () => chart.xAxisRange().map(Math.round).join(" to "), visible = range();
  box.hidden = true;
  dispatchEvent(new Event("resize"));
  return `${option}: visible ${visible}, hidden ${range()}`;
}).join("; ");
</script>
END
seen=$(chromium --headless --no-sandbox --user-data-dir="$work/profile" --dump-dom "file://$work/page.html" 2>/dev/null |
  sed -n 's|.*<title>\(.*\)</title>.*|\1|p')
echo "$seen"
[ "$seen" = "xRangePad: visible -5 to 105, hidden 39 to 61; rightGap: visible 0 to 100, hidden 0 to 100" ] ||
  {
    echo "the behaviour has changed" >&2
    exit 1
  }
