// paper.typ: the paper's layout; build_paper.py appends the text.
#set document(title: "TITLE")
#set page(paper: "a4", margin: (x: 26mm, y: 27mm), numbering: "1")
#set text(font: "Libertinus Serif", size: 10.5pt, lang: "en")
#set par(justify: true, leading: 0.62em, spacing: 0.95em)
#set heading(numbering: "1.1")
#show heading: set block(above: 1.5em, below: 0.8em)
#show heading: set text(size: 0.95em)
#show raw: set text(font: "DejaVu Sans Mono", size: 0.88em)
#show figure.caption: set text(size: 9pt)
#show figure.where(kind: table): set figure.caption(position: top)
#show figure: set block(above: 1.6em, below: 1.6em, breakable: false)
#set table(stroke: none, inset: (x: 5pt, y: 2.6pt))
#show table: set text(size: 8.5pt)
#show table: set par(justify: false)
#show table.cell.where(y: 0): strong
#set table(stroke: (_, y) => (
  top: if y == 0 { 0.8pt } else if y == 1 { 0.5pt },
  bottom: 0.3pt + luma(215)))

#align(center)[
  #text(size: 20pt, weight: "bold")[TITLE]
  #v(0.2em)
  #block(width: 84%)[#text(size: 12pt, style: "italic")[SUMMARY]]
  #v(0.2em)
  The QRES authors · version VERSION
]
#v(0.8em)

