// The smallest .xlsx file: one sheet with up to three columns.
import { zipSync } from "fflate"

export function workbook(rows: (string | number)[][], moreXml = ""): Buffer {
    const xmlns = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    const cell = (value: string | number, name: string) => typeof value === "number"
        ? `<c r="${name}"><v>${value}</v></c>` : `<c r="${name}" t="inlineStr"><is><t>${value}</t></is></c>`
    const data = rows.map((row, y) =>
        `<row r="${y + 1}">${row.map((value, x) => cell(value, `${"ABC"[x]}${y + 1}`)).join("")}</row>`)
    return Buffer.from(zipSync({
        "xl/workbook.xml": Buffer.from(
            `<workbook xmlns:r="${xmlns}"><sheets><sheet name="List" sheetId="1" r:id="a"/></sheets></workbook>`),
        "xl/_rels/workbook.xml.rels": Buffer.from(
            `<Relationships><Relationship Id="a" Type="${xmlns}/worksheet" Target="worksheets/sheet1.xml"/></Relationships>`),
        "xl/worksheets/sheet1.xml": Buffer.from(`<worksheet><sheetData>${data.join("")}${moreXml}</sheetData></worksheet>`),
    }))
}
