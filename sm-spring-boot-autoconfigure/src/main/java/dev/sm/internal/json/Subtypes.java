package dev.sm.internal.json;

import java.io.Serializable;
import java.net.URI;
import java.time.temporal.Temporal;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import tools.jackson.core.TreeNode;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.DefaultTyping;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.jsontype.PolymorphicTypeValidator;
import tools.jackson.databind.jsontype.impl.DefaultTypeResolverBuilder;

/**
 * Rule that adds the name of its class to a part whose declared type does not tell it.
 * Such a name creates only a subtype of an application's type; or, for a general type
 * such as {@code Object}, only plain data.
 */
@SuppressWarnings("serial")
final class Subtypes extends DefaultTypeResolverBuilder {

	private static final Set<Class<?>> GENERAL = Set.of(Object.class, Serializable.class, Comparable.class,
			Number.class, Temporal.class, Record.class);

	private static final List<Class<?>> PLAIN = List.of(String.class, Boolean.class, Character.class, Number.class,
			UUID.class, Date.class, URI.class, Locale.class, Currency.class, Collection.class, Map.class);

	Subtypes() {
		super(new Validator(), DefaultTyping.JAVA_LANG_OBJECT, JsonTypeInfo.As.WRAPPER_ARRAY);
	}

	/** Jackson asks this for a {@code Set}, which gets no name. */
	@Override
	public Subtypes withDefaultImpl(Class<?> defaultImpl) {
		return this;
	}

	@Override
	public boolean useForType(JavaType type) {
		Class<?> raw = type.getRawClass();
		return GENERAL.contains(raw) || (type.isAbstract() && !type.isPrimitive() && !type.isContainerType()
				&& !type.isEnumType() && !Fingerprint.isOfJdk(raw) && !TreeNode.class.isAssignableFrom(raw));
	}

	private static final class Validator extends PolymorphicTypeValidator.Base {

		/** A type argument could name any class. */
		@Override
		public Validity validateSubClassName(DatabindContext context, JavaType base, String name) {
			return name.contains("<") ? Validity.DENIED : Validity.INDETERMINATE;
		}

		@Override
		public Validity validateSubType(DatabindContext context, JavaType base, JavaType subtype) {
			return (!Fingerprint.isOfJdk(base.getRawClass()) || isPlain(subtype.getRawClass())) ? Validity.ALLOWED
					: Validity.DENIED;
		}

		private static boolean isPlain(Class<?> type) {
			if (type.isArray()) {
				return type == Object[].class || isPlain(type.getComponentType());
			}
			return type.isPrimitive() || type.isEnum() || type.isRecord() || type.getPackageName().equals("java.time")
					|| (Fingerprint.isOfJdk(type) && PLAIN.stream().anyMatch((plain) -> plain.isAssignableFrom(type)));
		}

	}

}
