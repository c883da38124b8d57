#include "schema/codec/link_codec.h"

#include "schema/codec/link_fields.h"

namespace sedge {

void write_link(MsgpackWriter& writer, const LinkDefinition& link) { codec::write_value(writer, link); }

bool read_link(MsgpackReader& reader, LinkDefinition& link) {
    return codec::FieldReader(reader).read_value("link", link);
}

}  // namespace sedge
